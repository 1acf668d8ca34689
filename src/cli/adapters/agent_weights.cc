// The cache's directory carries the version of its format, and lies apart from the adapters' even
// if both volumes are one.
#include "cli/adapters/agent_weights.h"

#include <filesystem>
#include <utility>

#include <boost/asio/post.hpp>
#include <sys/stat.h>

#include "adapter/cache/sharing.h"
#include "adapter/verify/template_files.h"
#include "cli/adapters/agent_auth.h"

namespace dynamod::cli {

namespace {

std::string absolute_path(const std::string& path) {
  return std::filesystem::absolute(path).lexically_normal().string();
}

// The hub cache is an emptyDir, and so lies on the disk that the kubelet watches.
bool is_on_nodes_disk(const WeightsFlags& flags) {
  struct stat files{};
  struct stat hub{};
  return ::stat(flags.files_dir.c_str(), &files) == 0 && ::stat(flags.hub_dir.c_str(), &hub) == 0 &&
         files.st_dev == hub.st_dev;
}

adapter::CacheOptions weights_cache(const WeightsFlags& flags, unsigned keep_free_percent,
                                    std::string name) {
  // The operator sets the flag only if the adapters are on the node's disk too.
  if (keep_free_percent == 0 && is_on_nodes_disk(flags))
    keep_free_percent = weights::kNodeFreePercent;
  adapter::follow_cache_permissions(flags.files_dir);
  return {.root = weights_cache_root(flags),
          .bytes_max = flags.volume_bytes == 0 ? 0 : weights::room_in_volume(flags.volume_bytes),
          .agent = std::move(name),
          .keep_free_percent = keep_free_percent,
          .floor_percent = is_on_nodes_disk(flags) ? keep_free_percent / 2 : 0};
}

}  // namespace

std::string weights_cache_root(const WeightsFlags& flags) {
  return flags.references.empty() ? "" : absolute_path(flags.files_dir + "/weights-1");
}

AgentWeights::AgentWeights(const Services& services, const AgentFlags& flags, std::string name)
    : services_(services),
      doors_(thread_.executor(), services.env, flags.log_level, AdapterDoors::Work::kBaseModels),
      secrets_(doors_.executor, *doors_.clock, services.env, flags.cluster),
      store_(doors_.services(), make_sources(doors_, flags.sources),
             {.cache = weights_cache(flags.weights, flags.cache.keep_free_percent, std::move(name)),
              .download = {.files = doors_.files_at_once},
              .pool = source_pool_options(doors_, flags.sources, secrets_),
              .peers = peer_options(doors_, flags.auth, "base weights"),
              .other_cache = cache_root(flags.cache, services.env)}),
      server_({.keeper = {*doors_.clock, doors_.rng, services.log, *doors_.offload, store_,
                          std::bind_front(&AgentWeights::read_config, this)},
               .store_loop = doors_.executor,
               .on_store_loop = std::bind_front(&LoopThread::run, &thread_),
               .offload = services.offload,
               .metrics = services.metrics,
               .next = services.next},
              {flags.weights.references, absolute_path(flags.weights.hub_dir),
               !read_peer_token(*doors_.files, flags.auth).empty()}) {}

void AgentWeights::read_config(const std::string& directory, const std::string& model_name) {
  if (!services_.on_config) return;
  const auto text = adapter::read_small(directory + "/config.json", adapter::kBaseConfigSizeMax);
  auto base = text ? adapter::parse_base_config(*text, model_name) : std::unexpected(text.error());
  if (!base) {
    return services_.log.warning("Adapters are not compared with the base model",
                                 {{"model", model_name}, {"cause", base.error().message}});
  }
  base->chat_template = adapter::read_chat_template(*doors_.files, directory);
  net::post(services_.executor, [this, config = *std::move(base)] { services_.on_config(config); });
}

}  // namespace dynamod::cli

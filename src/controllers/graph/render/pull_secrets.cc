// Listing and reading them.
#include "controllers/graph/render/pull_secrets.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "kube/secret.h"

namespace dynamod::controllers::graph {

namespace {

// Many components of a namespace are rendered together.
constexpr Duration kAnswerAge = std::chrono::seconds(10);
constexpr std::string_view kDockerHub = "index.docker.io";

std::string host_of(std::string_view registry) {
  if (const auto scheme = registry.find("://"); scheme != std::string_view::npos)
    registry.remove_prefix(scheme + 3);
  const std::string_view host = registry.substr(0, registry.find('/'));
  return host == kDockerHub ? "docker.io" : std::string(host);
}

}  // namespace

std::vector<std::string> registry_hosts(std::string_view docker_config) {
  std::vector<std::string> hosts;
  const auto config = decode_json(docker_config);
  if (!config || !config->is_object()) return hosts;
  for (const auto& registry : object_in(config->get_object(), "auths"))
    hosts.push_back(host_of(registry.key()));
  return hosts;
}

Task<std::vector<PullSecret>> PullSecrets::of(std::string ns) {
  const auto known = answers_.find(ns);
  if (known != answers_.end() && clock_.now() - known->second.at < kAnswerAge)
    co_return known->second.secrets;
  Answer answer;
  const client::ListQuery query{
      .ns = ns, .label_selector = "", .field_selector = "type=kubernetes.io/dockerconfigjson"};
  const auto secrets = co_await client_.list<kube::Secret>(query);
  if (!secrets && !told_) {
    told_ = true;
    log_.info("No permission to list Secrets, so components must name their imagePullSecrets",
              {{"error", secrets.error().message}});
  }
  if (secrets) {
    for (const kube::Secret& secret : *secrets) {
      const auto config = secret.data.find(".dockerconfigjson");
      if (config == secret.data.end()) continue;
      const auto text = decode_base64(config->second);
      if (!text) continue;
      answer.secrets.push_back({secret.metadata.name, registry_hosts(*text)});
    }
  }
  std::ranges::sort(answer.secrets, {}, &PullSecret::name);
  answer.at = clock_.now();
  std::vector<PullSecret> result = answer.secrets;
  answers_.insert_or_assign(ns, std::move(answer));
  co_return result;
}

}  // namespace dynamod::controllers::graph

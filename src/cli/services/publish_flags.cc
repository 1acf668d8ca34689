// A relative directory is resolved here, because a trainer sends absolute paths.
#include "cli/services/publish_flags.h"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "base/text/host_names.h"
#include "base/text/url.h"
#include "cli/framework/flags.h"
#include "gateway/tenants/keys_file.h"

namespace dynamod::cli {

namespace {

std::string with_absolute_path(const std::string& text) {
  const std::size_t scheme = text.find("://");
  const bool is_uri = scheme != std::string::npos && text.rfind('=', scheme) == std::string::npos;
  if (is_uri || text.empty() || text.starts_with('/')) return text;
  std::error_code ignored;
  return std::filesystem::current_path(ignored).string() + "/" + text;
}

}  // namespace

void add_publish_flags(Command& command, gateway::PublishOptions& options) {
  const auto add_source = [&options](const std::string& text) -> Result<> {
    if (options.sources.size() == gateway::kPublishPrefixesMax)
      return fail(Error::Kind::kInvalid,
                  fmt::format("give at most {} values", gateway::kPublishPrefixesMax));
    TRY(gateway::PublishSource source, gateway::parse_publish_source(with_absolute_path(text)));
    options.sources.push_back(std::move(source));
    return {};
  };
  add_flag(command, "publish-from", add_source,
           "let trainers publish adapters from this directory, URI prefix or DIRECTORY=PREFIX; may "
           "be repeated")
      .repeats = Repeats::kEachFlag;
  add_flag(command, "publish-limit", options.models_max, "the most models of each publisher")
      .between(1U, gateway::kPublishedModelsMax)
      .needs("--publish-from");
  add_delay_flag(command, "publish-expiry", options.expiry,
                 "delete a published model that was not used for this long; 0 for never")
      .needs("--publish-from");
  const auto set_trainer_port = [&options](const std::string& text) -> Result<> {
    options.trainer_port = 0;
    options.trainer_host.reset();
    if (text == "0") return {};
    TRY(const auto address, split_host_port(text.contains(':') ? text : ":" + text));
    if (text.contains(':'))
      options.trainer_host = address.first == "localhost" ? "127.0.0.1" : address.first;
    options.trainer_port = address.second;
    return {};
  };
  add_flag(command, "trainer-port", set_trainer_port,
           "[HOST:]PORT on which a trainer needs no API key, 0 for none; on one machine, the "
           "default HOST is loopback")
      .needs("--publish-from");
  add_flag(command, "trainer-tenant", options.trainer_tenant,
           "the tenant of the keys file that --trainer-port stands for")
      .needs("--trainer-port");
}

Result<> check_publish_flags(const gateway::PublishOptions& options, bool has_keys) {
  const auto refuse = [](const char* text) { return fail(Error::Kind::kInvalid, text); };
  if (options.expiry != Duration::zero() && options.expiry < gateway::kPublishExpiryMin)
    return refuse("--publish-expiry must be at least 10s, or 0 for never");
  if (!has_keys && !options.trainer_tenant.empty())
    return refuse("--trainer-tenant needs a keys file with that tenant");
  if (has_keys && options.trainer_port != 0 && !gateway::is_tenant_name(options.trainer_tenant))
    return refuse("with API keys, --trainer-port needs the name of a tenant in --trainer-tenant");
  return {};
}

std::string trainer_host_beside(const gateway::PublishOptions& options, const std::string& host) {
  return options.trainer_host.value_or(is_loopback_host(host) ? host : "127.0.0.1");
}

std::vector<std::string> publish_arguments(const gateway::PublishOptions& options) {
  std::vector<std::string> words;
  words.reserve(options.sources.size());
  for (const gateway::PublishSource& source : options.sources)
    words.push_back("--publish-from=" + source.text());
  if (options.models_max != gateway::kUsualPublishLimit)
    words.push_back(fmt::format("--publish-limit={}", options.models_max));
  if (options.expiry != Duration::zero())
    words.push_back(fmt::format("--publish-expiry={}s", options.expiry / std::chrono::seconds(1)));
  if (options.trainer_host) {
    words.push_back("--trainer-port=" +
                    join_host_port(*options.trainer_host, options.trainer_port));
  } else if (options.trainer_port != 0) {
    words.push_back(fmt::format("--trainer-port={}", options.trainer_port));
  }
  if (!options.trainer_tenant.empty())
    words.push_back("--trainer-tenant=" + options.trainer_tenant);
  return words;
}

}  // namespace dynamod::cli

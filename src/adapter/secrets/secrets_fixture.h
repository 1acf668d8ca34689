// Secrets as an API server would return them, and a store that uses them. For tests.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "adapter/secrets/source_setup.h"
#include "adapter/sources/sources_fixture.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

using SecretValues = std::map<std::string, std::string>;

// It has opted in.
inline json::object secret_object(const std::string& name, const SecretValues& values) {
  json::object data;
  for (const auto& [key, value] : values) data[key] = encode_base64(value);
  const json::object labels{{kSecretLabel, "true"}};
  return {{"metadata", {{"namespace", "ns"}, {"uid", "uid-" + name}, {"labels", labels}}},
          {"data", std::move(data)}};
}

inline void restrict_secret(json::object& secret, std::string_view prefixes) {
  make_object(make_object(secret, "metadata"), "annotations")[kSecretPrefixesAnnotation] = prefixes;
}

class ScriptedSecrets final : public SecretReader {
 public:
  explicit ScriptedSecrets(Clock& clock) : clock_(clock) {}

  Async<json::value> get(std::string name) override {
    ++reads;
    co_await clock_.sleep_for(latency);
    if (failure) co_return std::unexpected(*failure);
    if (!objects.contains(name)) co_return fail(Error::Kind::kNotFound, "not found");
    co_return json::value(objects.at(name));
  }

  // Returns after the cached value has expired.
  void put(testing::SimLoop& loop, const std::string& name, const SecretValues& values) {
    objects[name] = secret_object(name, values);
    loop.run_for(kSecretFreshFor);
  }

  std::map<std::string, json::object> objects;
  std::optional<Error> failure;
  Duration latency = std::chrono::milliseconds(1);
  int reads = 0;

 private:
  Clock& clock_;
};

// Every host is `inner`, and "localhost" resolves to loopback.
class ResolvingWeb final : public http::Transport {
 public:
  explicit ResolvingWeb(http::Transport& inner) : inner_(inner) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    const char* address = peer.host == "localhost" ? "127.0.0.1" : "192.0.2.1";
    if (options.permits_address && !options.permits_address(address)) {
      co_return fail(Error::Kind::kForbidden, "the address is not permitted");
    }
    co_return co_await inner_.send(std::move(peer), std::move(request), std::move(options));
  }

 private:
  http::Transport& inner_;
};

// SourceWorld with the sources of an agent. The agent's own keys are AKIDEXAMPLE and hf_own_token.
struct TermsWorld : SourceWorld {
  TermsWorld() {
    set_own_variables({});
    restart_agent();
  }

  TermsWorld(const TermsWorld&) = delete;
  TermsWorld& operator=(const TermsWorld&) = delete;

  ~TermsWorld() { loop.await(store->stop()); }

  void set_own_variables(SecretValues variables) {
    variables.insert({{"AWS_ACCESS_KEY_ID", "AKIDEXAMPLE"},
                      {"AWS_SECRET_ACCESS_KEY", "secret"},
                      {"HF_ENDPOINT", "https://hub.test"},
                      {"HF_TOKEN", "hf_own_token"},
                      {"HOME", folder.path()},
                      {"HF_HUB_CACHE", folder.path() + "/hub"}});
    env = Env(std::move(variables));
    own_aws.forget();
  }

  void restart_agent() {
    loop.await(store->stop());
    store.reset();
    const auto make_transport = [this](const std::string& ca_bundle) {
      ca_bundles.push_back(ca_bundle);
      return std::make_unique<ResolvingWeb>(web);
    };
    const auto build = [this, make_transport](const lora::SourceTerms& terms, SecretPtr secret) {
      return build_sources({own_aws, loop, resolving, resolving, make_transport}, restrictions,
                           terms, std::move(secret));
    };
    store = std::make_unique<Store>(
        Store::Services{loop.executor(), loop, loop.rng(), loop}, build({}, nullptr),
        StoreOptions{.cache = {folder.path() + "/cache", cache_bytes, "agent"},
                     .download = options,
                     .pool = {restrictions, build, &secrets},
                     .peers = peers});
    ASSERT_TRUE(store->open());
  }

  Result<Fetched> get(const std::string& uri, const Pin& pin) {
    return loop.await(store->fetch(uri, pin, std::make_shared<Watch>()));
  }

  // "" or the reason and the message, also of a problem with the terms.
  std::string load(const std::string& uri, const Pin& pin) {
    const Result<Fetched> fetched = get(uri, pin);
    if (!fetched || !breaks_integrity(fetched->report.problems)) return answer(fetched);
    const Problem& problem = fetched->report.problems.front();
    return fmt::format("{}: {}", to_string(problem.reason), problem.message);
  }

  Resolved resolve(const std::string& uri, const lora::SourceTerms& terms = {}) {
    return loop.await(store->resolve(uri, terms)).value();
  }

  ScriptedSecrets secrets{loop};
  SourceRestrictions restrictions;
  std::uint64_t cache_bytes = 0;
  PeerOptions peers;
  std::vector<std::string> ca_bundles;
  ResolvingWeb resolving{web};
  AwsIdentity own_aws{{loop, env, *files, resolving, resolving, processes, [](const auto&) {}}};
};

}  // namespace dynamod::adapter

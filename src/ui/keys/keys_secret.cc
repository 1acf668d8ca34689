// A write is a merge patch of one entry, with the resourceVersion that was read.
#include "ui/keys/keys_secret.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "kinds/gateway_pod.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/names.h"
#include "kube/documents.h"
#include "kube/secret.h"

namespace dynamod::keys {

namespace {

constexpr std::string_view kEntry = "keys";
constexpr std::string_view kKeysVolume = "api-keys";
constexpr std::string_view kSecretAnnotation = "dynamod.dev/gateway-api-keys-secret";
constexpr std::string_view kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";
constexpr std::size_t kSecretBytesMax = std::size_t{1} << 20;  // It limits all values together.

const json::object& members_of(const json::value& value) {
  static const json::object kNone;
  return value.is_object() ? value.get_object() : kNone;
}

class ItemSink final : public client::ListSink {
 public:
  json::array items;

  [[nodiscard]] Result<> take(std::string_view item) override {
    TRY(json::value decoded, decode_json(item));
    items.push_back(std::move(decoded));
    return {};
  }

  void start_over() override { items.clear(); }
};

// A resource that is not served has no items.
Async<json::array> list_items(client::KubeClient* client, kube::ResourceType type, std::string ns) {
  const auto sink = std::make_shared<ItemSink>();
  const client::ListQuery query{.ns = std::move(ns)};
  const auto listed = co_await client->list(type, query, sink);
  if (!listed && listed.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(listed.error());
  co_return std::move(sink->items);
}

// What would write the Secret again from its own source; "" if nothing is known to.
std::string manager_of(const json::object& secret) {
  const json::array& owners = array_at(secret, "metadata.ownerReferences");
  if (!owners.empty()) {
    const json::object& owner = members_of(owners.front());
    return fmt::format("{} {}", text_in(owner, "kind"), text_in(owner, "name"));
  }
  const json::object& annotations = object_at(secret, "metadata.annotations");
  const json::object& labels = object_at(secret, "metadata.labels");
  if (annotations.contains("argocd.argoproj.io/tracking-id")) return "Argo CD";
  if (labels.contains("kustomize.toolkit.fluxcd.io/name")) return "Flux";
  if (annotations.contains("meta.helm.sh/release-name")) return "Helm";
  return annotations.contains(kLastApplied) ? "`kubectl apply`" : "";
}

// kubectl's copy of the manifest would go on showing the old keys.
void forget_applied_keys(const json::object& secret, json::object& patch) {
  auto applied = decode_json(text_in(object_at(secret, "metadata.annotations"), kLastApplied));
  if (!applied || !applied->is_object()) return;
  std::size_t erased = 0;
  for (const char* field : {"data", "stringData"}) {
    json::value* entries = applied->get_object().if_contains(field);
    if (entries != nullptr && entries->is_object()) erased += entries->get_object().erase(kEntry);
  }
  if (erased == 0) return;
  make_object(make_object(patch, "metadata"), "annotations")[kLastApplied] =
      encode_json(*applied) + "\n";
}

class SecretStore final : public KeysStore {
 public:
  SecretStore(client::KubeClient& client, kube::ObjectKey key)
      : client_(client), key_(std::move(key)) {}

  [[nodiscard]] std::string name() const override {
    return fmt::format("Secret {}/{}", key_.ns, key_.name);
  }

  Async<std::optional<std::string>> read() override {
    const auto secret = co_await client_.get(kube::Secret::kType, key_);
    seen_ = secret ? members_of(*secret) : json::object();
    if (!secret && secret.error().kind == Error::Kind::kNotFound)
      co_return std::optional<std::string>();
    if (!secret) co_return explained(secret.error(), "get");
    CO_TRY(std::string text, decode_base64(text_in(object_in(seen_, "data"), kEntry)));
    co_return std::optional(std::move(text));
  }

  Async<std::vector<std::string>> write(std::string text) override {
    Result<SecretChange> change = plan_secret_change(seen_, text);
    if (!change) co_return std::unexpected(std::move(change).error().within(name()));
    json::object& body = change->patch;
    Result<json::value> written;
    if (seen_.empty()) {
      body["apiVersion"] = "v1";
      body["kind"] = "Secret";
      body["metadata"] = json::object{{"namespace", key_.ns}, {"name", key_.name}};
      written = co_await client_.create(kube::Secret::kType, std::move(body));
    } else {
      const client::PatchOptions options{
          .resource_version = std::string(text_at(seen_, "metadata.resourceVersion"))};
      written = co_await client_.merge_patch(kube::Secret::kType, key_, std::move(body), options);
    }
    if (written) co_return std::move(change->warnings);
    Error& error = written.error();
    if (error.kind == (seen_.empty() ? Error::Kind::kAlreadyExists : Error::Kind::kNotFound))
      error.kind = Error::Kind::kConflict;
    co_return explained(error, seen_.empty() ? "create" : "patch");
  }

 private:
  [[nodiscard]] std::unexpected<Error> explained(Error error, std::string_view verb) const {
    if (error.kind == Error::Kind::kForbidden) {
      error.message += fmt::format("\nThis needs the permission to {} the {}.", verb, name());
    }
    return std::unexpected(std::move(error));
  }

  client::KubeClient& client_;
  kube::ObjectKey key_;
  json::object seen_;  // empty if it does not exist
};

}  // namespace

GatewaySecrets gateway_secrets(const json::array& graphs, const json::array& deployments) {
  GatewaySecrets found;
  for (const json::value& item : graphs) {
    const json::object& annotations = object_at(members_of(item), "metadata.annotations");
    if (text_in(annotations, kinds::kGatewayAnnotation) != "true") continue;
    const std::string name(text_at(members_of(item), "metadata.name"));
    const std::string secret(text_in(annotations, kSecretAnnotation));
    if (secret.empty()) {
      found.graphs_without_keys.push_back(name);
    } else {
      found.gateways_by_secret[secret].push_back("graph " + name);
    }
  }
  for (const json::value& item : deployments) {
    const json::object& deployment = members_of(item);
    const json::object& labels = object_at(deployment, "spec.template.metadata.labels");
    // A graph's own Deployment may lag behind its annotation.
    if (text_in(labels, kinds::kComponentTypeLabel) != kinds::kGatewayType ||
        !array_at(deployment, "metadata.ownerReferences").empty()) {
      continue;
    }
    std::string secret;
    for (const json::value& volume : array_at(deployment, "spec.template.spec.volumes")) {
      if (text_in(members_of(volume), "name") == kKeysVolume)
        secret = text_at(members_of(volume), "secret.secretName");
    }
    if (secret.empty()) {
      found.has_chart_without_keys = true;
    } else {
      found.gateways_by_secret[secret].push_back(
          fmt::format("Deployment {}", text_at(deployment, "metadata.name")));
    }
  }
  return found;
}

Async<GatewaySecrets> find_gateway_secrets(client::KubeClient* client, std::string ns) {
  CO_TRY(const json::array graphs,
         co_await list_items(client, kinds::DynamoGraphDeployment::kType, ns));
  CO_TRY(const json::array deployments, co_await list_items(client, kube::kDeployments, ns));
  co_return gateway_secrets(graphs, deployments);
}

Result<std::string> only_secret(const GatewaySecrets& found, const std::string& ns,
                                const ui::ShellCommands& commands) {
  const auto& secrets = found.gateways_by_secret;
  if (secrets.size() == 1) return secrets.begin()->first;
  if (secrets.empty()) {
    return fail(
        Error::Kind::kInvalid,
        fmt::format(
            "no gateway in namespace {} names a Secret for its API keys. For a keys file, as "
            "of `dynamod serve`, use --file PATH. To turn keys on, create the first:\n"
            "  {}\n{}",
            ns, commands.plugin({"key", "create", "TENANT", "--secret", "api-keys"}),
            how_to_require_keys(found, "api-keys", commands)));
  }
  std::string text =
      fmt::format("the gateways in namespace {} use several Secrets. Choose one:", ns);
  for (const auto& [secret, gateways] : secrets)
    text += fmt::format("\n  --secret {}   for {}", secret, fmt::join(gateways, ", "));
  return fail(Error::Kind::kInvalid, std::move(text));
}

std::string how_to_require_keys(const GatewaySecrets& found, const std::string& secret,
                                const ui::ShellCommands& commands) {
  std::vector<std::string> graphs = found.graphs_without_keys;
  const bool is_unknown = graphs.empty() && !found.has_chart_without_keys;
  if (is_unknown) graphs.emplace_back("GRAPH");
  std::string text = "Once a gateway uses the Secret, it refuses requests without a key:";
  if (!commands.logs_command.empty())
    return fmt::format("{}\n  apply its graph with the annotation `{}: {}`", text,
                       kSecretAnnotation, secret);
  for (const std::string& graph : graphs) {
    text += "\n  " + commands.kubectl({"annotate", "dynamographdeployment", graph,
                                       fmt::format("{}={}", kSecretAnnotation, secret)});
  }
  if (is_unknown || found.has_chart_without_keys)
    text += "\n  for the chart's gateway, set the value gateway.apiKeysSecret=" + secret;
  return text;
}

Result<SecretChange> plan_secret_change(const json::object& secret, std::string_view text) {
  if (true_in(secret, "immutable")) {
    return fail(Error::Kind::kInvalid,
                "it is immutable. Copy it to a Secret without `immutable: true`, and make the "
                "gateway use that one");
  }
  std::size_t size = text.size();
  for (const auto& entry : object_in(secret, "data")) {
    if (entry.key() != kEntry && entry.value().is_string())
      size += decode_base64(entry.value().get_string()).value_or("").size();
  }
  if (size > kSecretBytesMax) {
    return fail(Error::Kind::kTooLarge,
                "it would exceed the 1 MiB that a Secret holds. Revoke unused keys, remove unused "
                "tenants, or replace lists of models with selectors");
  }
  SecretChange change;
  make_object(change.patch, "data")[kEntry] = encode_base64(text);
  forget_applied_keys(secret, change.patch);
  if (const std::string manager = manager_of(secret); !manager.empty()) {
    change.warnings.push_back(
        fmt::format("the Secret comes from {}, which undoes this change if it writes the entry "
                    "`keys` again. Change its source too.",
                    manager));
  }
  return change;
}

std::unique_ptr<KeysStore> make_secret_store(client::KubeClient& client, kube::ObjectKey key) {
  return std::make_unique<SecretStore>(client, std::move(key));
}

}  // namespace dynamod::keys

// From sources of volumes to files.
#include "local/node/volume_files.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"

namespace dynamod::node {

namespace {

constexpr unsigned kDefaultMode = 0644;
constexpr std::int64_t kTokenSeconds = 3600;

unsigned mode_in(const json::object& object, std::string_view name, unsigned otherwise) {
  return static_cast<unsigned>(integer_in(object, name, otherwise));
}

// All data, or the keys that `items` name, at their paths.
Result<VolumeFiles> choose_files(const Variables& data, const json::object& source,
                                 std::string_view kind) {
  const unsigned mode = mode_in(source, "defaultMode", kDefaultMode);
  const json::array& items = array_in(source, "items");
  VolumeFiles files;
  if (items.empty()) {
    for (const auto& [name, value] : data) files[name] = {value, mode};
    return files;
  }
  for (const json::value& value : items) {
    if (!value.is_object()) continue;
    const json::object& item = value.get_object();
    const std::string key(text_in(item, "key"));
    const auto found = data.find(key);
    if (found == data.end()) {
      if (true_in(source, "optional")) continue;
      return fail(Error::Kind::kNotFound,
                  fmt::format("references non-existent {} key: {}", kind, key));
    }
    files[std::string(text_in(item, "path"))] = {found->second, mode_in(item, "mode", mode)};
  }
  return files;
}

constexpr std::string_view kKinds[] = {"configMap", "secret", "downwardAPI", "serviceAccountToken",
                                       "projected"};

}  // namespace

Variables object_data(const json::value& object) {
  Variables data;
  if (!object.is_object()) return data;
  const bool secret = text_in(object.get_object(), "kind") == "Secret";
  const auto add = [&](std::string_view field, bool encoded) {
    for (const auto& [name, value] : object_in(object.get_object(), field)) {
      if (!value.is_string()) continue;
      std::string text(value.get_string());
      if (encoded) text = decode_base64(text).value_or("");
      data[std::string(name)] = std::move(text);
    }
  };
  add("data", secret);
  add("binaryData", true);
  return data;
}

bool VolumeSources::has_files(const json::object& volume) {
  return std::ranges::any_of(kKinds, [&](std::string_view kind) {
    const json::value* source = value_in(volume, kind);
    return source != nullptr && source->is_object();
  });
}

Async<VolumeFiles> VolumeSources::files(PodPtr pod, json::object volume) {
  for (const std::string_view kind : kKinds) {
    const json::value* source = value_in(volume, kind);
    if (source == nullptr || !source->is_object()) continue;
    const json::object own = source->get_object();
    if (kind != "projected") {
      std::string name(kind);
      co_return co_await read_source(std::move(pod), std::move(name), own);
    }
    VolumeFiles all;
    for (const json::value& part : array_in(own, "sources")) {
      if (!part.is_object()) continue;
      for (const auto& [name, projected] : part.get_object()) {
        if (!projected.is_object()) continue;
        json::object with_mode = projected.get_object();
        if (value_in(own, "defaultMode") != nullptr)
          with_mode["defaultMode"] = own.at("defaultMode");
        std::string source_name(name);
        CO_TRY(VolumeFiles some,
               co_await read_source(pod, std::move(source_name), std::move(with_mode)));
        for (auto& [path, file] : some) all[path] = std::move(file);
      }
    }
    co_return all;
  }
  co_return VolumeFiles{};
}

Async<VolumeFiles> VolumeSources::read_source(PodPtr pod, std::string name, json::object source) {
  if (name == "configMap" || name == "secret") {
    co_return co_await read_object(std::move(pod), name == "secret", std::move(source));
  }
  if (name == "serviceAccountToken")
    co_return co_await read_token(std::move(pod), std::move(source));
  if (name == "downwardAPI") co_return read_fields(*pod, source);
  co_return fail(Error::Kind::kInvalid, fmt::format("this node knows no volume source {}", name));
}

Async<VolumeFiles> VolumeSources::read_object(PodPtr pod, bool secret, json::object source) {
  const std::string_view kind = secret ? "secret" : "configmap";
  std::string name(text_in(source, "name"));
  if (secret && name.empty()) name = text_in(source, "secretName");  // as volumes call it
  const kube::ObjectKey key{pod->metadata.ns, name};
  auto object = co_await client_.get(secret ? kSecrets : kConfigMaps, key);
  if (!object && object.error().kind == Error::Kind::kNotFound) {
    if (true_in(source, "optional")) co_return VolumeFiles{};
    co_return fail(Error::Kind::kNotFound, fmt::format("{} \"{}\" not found", kind, name));
  }
  if (!object) co_return std::unexpected(std::move(object).error());
  co_return choose_files(object_data(*object), source, secret ? "secret" : "config");
}

Async<VolumeFiles> VolumeSources::read_token(PodPtr pod, json::object source) {
  const TokenRequestKey key{std::string(text_in(source, "audience")),
                            integer_in(source, "expirationSeconds", kTokenSeconds)};
  const std::string path(text_in(source, "path"));
  const auto known = tokens_.find(key);
  const WallTime now = clock_.wall();
  if (known != tokens_.end() && known->second.issued_at <= now && now < known->second.renew_at)
    co_return VolumeFiles{{path, {known->second.text, 0600}}};
  json::object spec{{"expirationSeconds", key.seconds}};
  if (!key.audience.empty()) spec["audiences"] = json::array{key.audience};
  std::string account(text_in(pod->spec.get_object(), "serviceAccountName"));
  if (account.empty()) {
    account = "default";  // a pod that no admission has given one: the token cannot be tied to it
  } else {
    spec["boundObjectRef"] = json::object{{"apiVersion", "v1"},
                                          {"kind", "Pod"},
                                          {"name", pod->metadata.name},
                                          {"uid", pod->metadata.uid}};
  }
  const json::value request{{"apiVersion", "authentication.k8s.io/v1"},
                            {"kind", "TokenRequest"},
                            {"spec", std::move(spec)}};
  client::RawCall call{.method = "POST",
                       .target = kServiceAccounts.object_path({pod->metadata.ns, account}, "token"),
                       .body = encode_json(request)};
  CO_TRY(const json::value answer, co_await client_.call(std::move(call)));
  Token token{string_at(answer, "status.token"), now,
              now + std::chrono::seconds(key.seconds) * 4 / 5};
  if (token.text.empty()) co_return fail(Error::Kind::kInternal, "the API server gave no token");
  VolumeFiles files{{path, {token.text, 0600}}};
  tokens_.insert_or_assign(key, std::move(token));
  co_return files;
}

Result<VolumeFiles> VolumeSources::read_fields(const PodObject& pod,
                                               const json::object& source) const {
  const unsigned mode = mode_in(source, "defaultMode", kDefaultMode);
  VolumeFiles files;
  for (const json::value& value : array_in(source, "items")) {
    if (!value.is_object()) continue;
    const json::object& item = value.get_object();
    std::string text;
    if (const auto& field = object_in(item, "fieldRef"); !field.empty()) {
      TRY(text, pod_field(pod, place_, text_in(field, "fieldPath")));
    } else if (const auto& resource = object_in(item, "resourceFieldRef"); !resource.empty()) {
      const json::object* container = nullptr;
      for (const json::value& candidate : array_in(pod.spec.get_object(), "containers")) {
        if (text_in(candidate.get_object(), "name") == text_in(resource, "containerName"))
          container = &candidate.get_object();
      }
      TRY(text, resource_field(container ? *container : json::object(), place_, resource));
    }
    files[std::string(text_in(item, "path"))] = {std::move(text), mode_in(item, "mode", mode)};
  }
  return files;
}

}  // namespace dynamod::node

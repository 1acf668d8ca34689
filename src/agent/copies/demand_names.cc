// {"format":1,"names":{"a":{"uid":"...","source":"...","revision":"..."}}}, replaced as a whole.
#include "agent/copies/demand_names.h"

#include <utility>

#include "agent/adapter_record.h"
#include "base/document/json_fields.h"

namespace dynamod::agent {

namespace {

constexpr std::int64_t kDemandNamesFormat = 1;

}  // namespace

std::string encode_demand_names(const VersionsByName& names) {
  json::object members;
  for (const auto& [name, version] : names) {
    members[name] = json::object{
        {"uid", version.uid}, {"source", version.source}, {"revision", version.revision}};
    if (!version.digest.empty()) members[name].get_object()["digest"] = version.digest;
  }
  return encode_json(json::object{{"format", kDemandNamesFormat}, {"names", std::move(members)}});
}

VersionsByName decode_demand_names(std::string_view text) {
  const Result<json::value> value = decode_json(text, {.size_bytes_max = kJournalSizeMax});
  const json::object* object = value ? value->if_object() : nullptr;
  if (object == nullptr || integer_in(*object, "format") != kDemandNamesFormat) return {};
  VersionsByName names;
  for (const auto& member : object_in(*object, "names")) {
    const json::value& version = member.value();
    names[std::string(member.key())] = {string_at(version, "uid"), string_at(version, "source"),
                                        string_at(version, "revision"),
                                        string_at(version, "digest")};
  }
  return names;
}

Async<> DemandNames::load() {
  CO_TRY(const std::string text, co_await storage_.read_demand_names());
  names_ = decode_demand_names(text);
  // The last run may have ended during a load.
  for (const auto& [name, version] : names_) expect_late_load(name);
  co_return Result<>();
}

Async<> DemandNames::add(std::string name, placement::Version version) {
  const auto [entry, is_new] = names_.try_emplace(std::move(name));
  if (is_new || entry->second != version) ++changes_;
  entry->second = std::move(version);
  return flush();
}

Async<> DemandNames::remove(std::string name) {
  if (names_.erase(name) > 0) ++changes_;
  return flush();
}

Async<> DemandNames::prune(std::function<bool(const std::string&)> in_engine) {
  const SteadyTime now = clock_.now();
  std::erase_if(late_loads_, [now](const auto& named) { return now >= named.second; });
  const auto is_over = [&](const auto& named) {
    return !late_loads_.contains(named.first) && !in_engine(named.first);
  };
  if (std::erase_if(names_, is_over) > 0) ++changes_;
  return flush();
}

void DemandNames::expect_late_load(const std::string& name) {
  if (names_.contains(name)) late_loads_[name] = clock_.now() + kLateLoadLimit;
}

Async<> DemandNames::flush() {
  const AsyncMutex::Lock lock = co_await writing_.lock();
  const std::uint64_t included = changes_;
  if (written_changes_ == included) co_return Result<>();
  CO_CHECK(co_await storage_.write_demand_names(encode_demand_names(names_)));
  written_changes_ = included;
  co_return Result<>();
}

}  // namespace dynamod::agent

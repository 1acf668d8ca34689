// {"format":1,"names":["a","b"]}, replaced as a whole.
#include "agent/copies/demand_names.h"

#include <utility>

#include "agent/adapter_record.h"
#include "base/document/json_fields.h"

namespace dynamod::agent {

namespace {

constexpr std::int64_t kDemandNamesFormat = 1;

}  // namespace

std::string encode_demand_names(const std::set<std::string>& names) {
  return encode_json(json::object{{"format", kDemandNamesFormat},
                                  {"names", json::array(names.begin(), names.end())}});
}

std::set<std::string> decode_demand_names(std::string_view text) {
  const Result<json::value> value = decode_json(text, {.size_bytes_max = kJournalSizeMax});
  const json::object* object = value ? value->if_object() : nullptr;
  if (object == nullptr || integer_in(*object, "format") != kDemandNamesFormat) return {};
  const std::vector<std::string> names = texts_in(*object, "names");
  return {names.begin(), names.end()};
}

Async<> DemandNames::load() {
  CO_TRY(const std::string text, co_await storage_.read_demand_names());
  // The last run may have ended during a load.
  for (const std::string& name : decode_demand_names(text)) {
    names_[name] = clock_.now() + kLateLoadLimit;
  }
  co_return Result<>();
}

Async<> DemandNames::add(std::string name) {
  if (names_.try_emplace(std::move(name)).second) is_unwritten_ = true;
  return flush();
}

Async<> DemandNames::remove(std::string name) {
  if (names_.erase(name) > 0) is_unwritten_ = true;
  return flush();
}

Async<> DemandNames::prune(std::function<bool(const std::string&)> in_engine) {
  const SteadyTime now = clock_.now();
  const auto is_over = [&](const auto& named) {
    return now >= named.second && !in_engine(named.first);
  };
  if (std::erase_if(names_, is_over) > 0) is_unwritten_ = true;
  return flush();
}

void DemandNames::expect_late_load(const std::string& name) {
  if (contains(name)) names_[name] = clock_.now() + kLateLoadLimit;
}

Async<> DemandNames::flush() {
  while (is_writing_) co_await written_.wait();
  if (!std::exchange(is_unwritten_, false)) co_return Result<>();
  std::set<std::string> names;
  for (const auto& [name, until] : names_) names.insert(names.end(), name);
  is_writing_ = true;
  Result<> written = co_await storage_.write_demand_names(encode_demand_names(names));
  is_writing_ = false;
  written_.notify_all();
  if (!written) is_unwritten_ = true;
  co_return written;
}

}  // namespace dynamod::agent

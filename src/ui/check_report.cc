// The same facts for people and for programs.
#include "ui/check_report.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json.h"
#include "protocol/lora/source_uri.h"
#include "protocol/lora/worker_text.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kLineBytesMax = 2048;  // what an adapter says of itself is a stranger's text

json::object problem(lora::EndpointReason reason, std::string_view message) {
  return {{"reason", to_string(reason)}, {"message", message}};
}

std::string modules_text(const adapter::AdapterReport& report) {
  std::string text;
  for (const auto& [module, layers] : report.modules) {
    text += fmt::format("{}{} x{}", text.empty() ? "" : ", ", module, layers);
  }
  return text;
}

}  // namespace

std::string report_line(std::string_view text) {
  return lora::worker_text(text, {}, kLineBytesMax);
}

std::string check_table(const std::string& uri, const adapter::Fetched& fetched) {
  const adapter::AdapterReport& report = fetched.report;
  const adapter::CachedAdapter& adapter = fetched.adapter;
  std::string table;
  const auto line = [&table](std::string_view name, const std::string& value) {
    if (!value.empty()) table += fmt::format("{:<9} {}\n", name, report_line(value));
  };
  line("ADAPTER", lora::redact_uri(uri));
  line("REVISION", adapter.revision);
  line("DIGEST", "sha256:" + adapter.digest);
  line("SIZE", fmt::format("{} in {} files", size_text(adapter.bytes), adapter.files.size()));
  line("BASE", report.config.base_model);
  line("RANK", fmt::format("{} (alpha {:g})", report.rank, report.config.alpha));
  line("MODULES", modules_text(report));
  line("DTYPES", fmt::format("{}", fmt::join(report.dtypes, ", ")));
  line("SLOT", report.slot_rank == 0
                   ? size_text(report.slot_bytes) + " of the engine's memory, at least"
                   : fmt::format("{} on each GPU for each batch slot of rank {}, used or not",
                                 size_text(report.slot_bytes), report.slot_rank));
  if (report.host_slot_bytes != 0)
    line("HOST", size_text(report.host_slot_bytes) + " of RAM while it is loaded");
  for (const std::string& note : report.notes) {
    if (std::ranges::count(report.warnings, note, &lora::AnswerWarning::message) == 0) line("NOTE", note);
  }
  // Scripts look for these under the label NOTE.
  for (const lora::AnswerWarning& warning : report.warnings) line("NOTE", "warning: " + warning.message);
  for (const adapter::Problem& one : report.problems) {
    line("PROBLEM", fmt::format("{}: {}", to_string(one.reason), one.message));
  }
  return table;
}

std::string check_json(const std::string& uri, const adapter::Fetched& fetched) {
  const adapter::AdapterReport& report = fetched.report;
  json::array files;
  for (const adapter::FileDigest& file : fetched.adapter.files) {
    files.push_back({{"name", file.name}, {"size", file.size}, {"sha256", file.sha256}});
  }
  json::object modules;
  for (const auto& [module, layers] : report.modules) modules[module] = layers;
  json::object skipped;
  for (const auto& [module, layers] : report.skipped) skipped[module] = layers;
  json::array dtypes;
  for (const std::string& dtype : report.dtypes) dtypes.emplace_back(dtype);
  json::array notes;
  for (const std::string& note : report.notes) notes.emplace_back(note);
  json::array warnings;
  for (const lora::AnswerWarning& warning : report.warnings)
    warnings.emplace_back(json::object{{"reason", warning.reason}, {"message", warning.message}});
  json::array problems;
  for (const adapter::Problem& one : report.problems) {
    problems.push_back(problem(one.reason, one.message));
  }
  return encode_json(json::object{{"ok", report.problems.empty()},
                                  {"uri", lora::redact_uri(uri)},
                                  {"revision", fetched.adapter.revision},
                                  {"digest", "sha256:" + fetched.adapter.digest},
                                  {"bytes", fetched.adapter.bytes},
                                  {"files", std::move(files)},
                                  {"baseModel", report.config.base_model},
                                  {"rank", report.rank},
                                  {"alpha", report.config.alpha},
                                  {"modules", std::move(modules)},
                                  {"skippedModules", std::move(skipped)},
                                  {"dtypes", std::move(dtypes)},
                                  {"slotBytes", report.slot_bytes},
                                  {"slotBytesIsLowerBound", report.slot_rank == 0},
                                  {"hostSlotBytes", report.host_slot_bytes},
                                  {"hasEffect", report.has_effect},
                                  {"notes", std::move(notes)},
                                  {"warnings", std::move(warnings)},
                                  {"problems", std::move(problems)}});
}

std::string check_json(const std::string& uri, const Error& error) {
  json::array problems;
  problems.push_back(problem(adapter::source_reason(error), error.message));
  return encode_json(json::object{
      {"ok", false}, {"uri", lora::redact_uri(uri)}, {"problems", std::move(problems)}});
}

}  // namespace dynamod::cli

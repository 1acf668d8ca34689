// A table of findings, followed by the commands, unwrapped so that they can be pasted.
#include "ui/diagnosis/report.h"

#include <algorithm>
#include <span>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "ui/plugin/output_text.h"
#include "ui/terminal_text.h"

namespace dynamod::diagnosis {

namespace {

constexpr std::size_t kListedNamesMax = 5;

std::string remedy_text(const Finding& finding, std::size_t columns) {
  const Remedy& remedy = finding.remedy;
  std::string text =
      "\n" + ui::wrapped("", finding.check + ": " + ui::terminal_line(remedy.advice), columns);
  if (!remedy.fix.empty()) {
    text += remedy.needs.empty()
                ? std::string("  Fix:\n")
                : fmt::format("  Fix, after you have set the shell variable{} {}:\n",
                              remedy.needs.size() > 1 ? "s" : "", fmt::join(remedy.needs, " and "));
    text += fmt::format("    {}\n", fmt::join(remedy.fix, " &&\n    "));
  }
  for (const auto& [advice, command] : remedy.alternatives)
    text += ui::wrapped("  ", "Or " + advice + ":", columns) + "    " + command + "\n";
  if (!remedy.inspect.empty())
    text += fmt::format("  Details:\n    {}\n", fmt::join(remedy.inspect, "\n    "));
  return text;
}

json::object finding_json(const Finding& finding) {
  json::object out{{"check", finding.check}, {"verdict", to_string(finding.verdict)}};
  if (!finding.reason.empty()) out["reason"] = finding.reason;
  out["message"] = finding.message;
  const Remedy& remedy = finding.remedy;
  if (!remedy.advice.empty()) out["advice"] = remedy.advice;
  for (const auto& [name, lines] :
       {std::pair("fix", &remedy.fix), std::pair("needs", &remedy.needs),
        std::pair("inspect", &remedy.inspect)}) {
    if (!lines->empty()) out[name] = json::array(lines->begin(), lines->end());
  }
  for (const auto& [advice, command] : remedy.alternatives) {
    make_array(out, "alternatives")
        .push_back(json::object{{"advice", advice}, {"command", command}});
  }
  return out;
}

}  // namespace

std::string Remedy::need(const std::string& variable) {
  if (std::ranges::find(needs, variable) == needs.end()) needs.push_back(variable);
  return "\"${" + variable + ":?}\"";
}

const Finding* Report::worst() const {
  const auto found = std::ranges::max_element(findings, {}, &Finding::verdict);
  return found == findings.end() ? nullptr : &*found;
}

Verdict Report::verdict() const {
  return findings.empty() ? Verdict::kOk : worst()->verdict;
}

Finding passed(std::string_view check, std::string message) {
  return {.check = std::string(check), .message = std::move(message)};
}

std::optional<Finding> from_attention(std::string check, const std::vector<view::Attention>& items,
                                      std::string_view reason) {
  const auto item = std::ranges::find(items, reason, &view::Attention::reason);
  if (item == items.end()) return std::nullopt;
  const auto others = std::ranges::count(items, reason, &view::Attention::reason) - 1;
  return Finding{
      std::move(check),
      item->severity == view::Attention::Severity::kError ? Verdict::kBroken : Verdict::kWarning,
      std::string(reason),
      fmt::format("{}/{}: {}{}", item->ns, item->name, item->summary,
                  others == 0 ? "" : fmt::format(" (and {} more)", others)),
      {.advice = item->message, .inspect = {item->command}}};
}

std::optional<Finding> check_frontends(const std::vector<view::Attention>& items,
                                       const std::string& unasked) {
  std::optional<Finding> finding = from_attention("frontend", items, view::kFrontendTrouble);
  if (finding || unasked.empty()) return finding;
  return Finding{"frontend", Verdict::kUnknown, "NotChecked", unasked};
}

std::string short_list(const std::vector<std::string>& names) {
  const std::size_t shown = std::min(names.size(), kListedNamesMax);
  std::string text = fmt::format("{}", fmt::join(std::span(names).first(shown), ", "));
  if (shown < names.size()) text += fmt::format(" and {} more", names.size() - shown);
  return text;
}

std::string_view to_string(Verdict verdict) {
  switch (verdict) {
    case Verdict::kOk:
      return "OK";
    case Verdict::kUnknown:
      return "Unknown";
    case Verdict::kWarning:
      return "Warning";
    case Verdict::kWaiting:
      return "Waiting";
    case Verdict::kBroken:
      return "Broken";
  }
  return "";
}

std::string report_text(const Report& report, std::size_t columns) {
  std::vector<ui::TableRow> rows;
  std::string remedies;
  for (const Finding& finding : report.findings) {
    const std::string mark =
        finding.verdict == Verdict::kBroken ? "BROKEN" : lower(to_string(finding.verdict));
    rows.push_back({"  " + mark, finding.check, ""});
    if (!finding.remedy.advice.empty()) remedies += remedy_text(finding, columns);
  }
  std::string text = ui::terminal_line(report.subject) + "\n";
  std::istringstream starts(ui::aligned_table(std::move(rows)));
  for (std::string start; const Finding& finding : report.findings) {
    std::getline(starts, start);
    const std::string cell = ui::terminal_line(finding.message);
    // A digest or a path that does not fit gets a line of its own, so that it can be copied.
    if (!cell.contains(' ') && start.size() + cell.size() > columns) {
      text += start.substr(0, start.find_last_not_of(' ') + 1) + "\n";
      start = "    ";
    }
    text += ui::wrapped(start, cell, columns);
  }
  return text + remedies;
}

json::value report_json(const Report& report) {
  json::array findings;
  for (const Finding& finding : report.findings) findings.emplace_back(finding_json(finding));
  return json::object{{"subject", report.subject},
                      {"verdict", to_string(report.verdict())},
                      {"findings", std::move(findings)}};
}

}  // namespace dynamod::diagnosis

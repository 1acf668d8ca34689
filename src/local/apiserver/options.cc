// Reading queries; the words of refusals are those of apimachinery's validation of options.
#include "local/apiserver/options.h"

#include <algorithm>
#include <charconv>
#include <expected>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/utf8.h"
#include "kube/builtin/canonical.h"
#include "local/apiserver/registry/object.h"
#include "local/apiserver/selector_words.h"

namespace dynamod::apiserver {

namespace {

using kube::Problem;

constexpr std::size_t kFieldManagerMax = 128;

// An error is what Go's strconv says.
template <class Number>
std::expected<Number, std::string_view> parse_number(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (end != text.data() + text.size() || error == std::errc::invalid_argument)
    return std::unexpected("invalid syntax");
  if (error != std::errc()) return std::unexpected("value out of range");
  return number;
}

// Whether the directives `wanted` ask for a dry run.
bool read_dry_run(const std::vector<std::string>& wanted, std::vector<Problem>& problems) {
  if (std::ranges::any_of(wanted, [](const std::string& each) { return each != "All"; }))
    problems.push_back({.path = "dryRun",
                        .kind = Problem::Kind::kNotSupported,
                        .value = encode_json(json::array(wanted.begin(), wanted.end())),
                        .detail = "supported values: \"All\""});
  return !wanted.empty();
}

bool read_dry_run(const QueryItems& query, std::vector<Problem>& problems) {
  std::vector<std::string> wanted;
  for (const auto& [key, value] : query)
    if (key == "dryRun") wanted.push_back(value);
  return read_dry_run(wanted, problems);
}

void check_manager(std::string_view manager, std::vector<Problem>& problems) {
  if (manager.size() > kFieldManagerMax)
    problems.push_back(kube::too_long("fieldManager", kFieldManagerMax));
  for (std::size_t i = 0; i < manager.size(); ++i) {
    const auto c = static_cast<unsigned char>(manager[i]);
    if (c < ' ' || c == 0x7F)
      problems.push_back(
          kube::invalid("fieldManager", kube::quote(manager),
                        fmt::format("invalid character U+{:04X} (at position {})", c, i)));
  }
}

std::optional<FieldValidation> parse_field_validation(std::string_view text) {
  if (text.empty() || text == "Warn") return FieldValidation::kWarn;
  if (text == "Ignore") return FieldValidation::kIgnore;
  if (text == "Strict") return FieldValidation::kStrict;
  return std::nullopt;
}

Outcome<VersionMatch> parse_match(const QueryItems& query) {
  const std::string_view text = query_value(query, "resourceVersionMatch");
  if (text.empty()) return VersionMatch::kUnset;
  if (text == "Exact") return VersionMatch::kExact;
  if (text == "NotOlderThan") return VersionMatch::kNotOlderThan;
  return invalid_options("ListOptions", {kube::not_supported("resourceVersionMatch", text,
                                                             {"Exact", "NotOlderThan", ""})});
}

Problem forbidden_option(std::string_view path, std::string_view why) {
  return {.path = std::string(path), .kind = Problem::Kind::kForbidden, .detail = std::string(why)};
}

void check_watch_list(const ListOptions& options, std::vector<Problem>& problems) {
  if (options.send_initial_events && options.match != VersionMatch::kNotOlderThan)
    problems.push_back(forbidden_option(
        "resourceVersionMatch",
        "sendInitialEvents requires setting resourceVersionMatch to NotOlderThan"));
  if (options.match == VersionMatch::kUnset) return;
  if (!options.send_initial_events)
    problems.push_back(forbidden_option(
        "resourceVersionMatch",
        "resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided"));
  if (options.match != VersionMatch::kNotOlderThan)
    problems.push_back(kube::not_supported("resourceVersionMatch", "Exact", {"NotOlderThan"}));
}

void check_list(const ListOptions& options, std::vector<Problem>& problems) {
  if (options.send_initial_events)
    problems.push_back(
        forbidden_option("sendInitialEvents", "sendInitialEvents is forbidden for list"));
  if (options.match == VersionMatch::kUnset) return;
  if (!options.revision)
    problems.push_back(
        forbidden_option("resourceVersionMatch",
                         "resourceVersionMatch is forbidden unless resourceVersion is provided"));
  if (!options.continues.empty())
    problems.push_back(forbidden_option(
        "resourceVersionMatch", "resourceVersionMatch is forbidden when continue is provided"));
  if (options.match == VersionMatch::kExact && options.revision == Revision{0})
    problems.push_back(
        forbidden_option("resourceVersionMatch",
                         "resourceVersionMatch \"exact\" is forbidden for resourceVersion \"0\""));
}

Outcome<Propagation> parse_propagation(std::string_view text) {
  if (text.empty()) return Propagation::kDefault;
  if (text == "Background") return Propagation::kBackground;
  if (text == "Foreground") return Propagation::kForeground;
  if (text == "Orphan") return Propagation::kOrphan;
  return invalid_options("DeleteOptions",
                         {kube::not_supported("propagationPolicy", text,
                                              {"Foreground", "Background", "Orphan", "nil"})});
}

// DeleteOptions come under any group and version. Any other object is a mistake, and nothing is
// deleted because of it.
Outcome<> check_delete_kind(const json::object& body) {
  const std::string kind = string_in(body, "kind");
  if (kind.empty() || kind == "DeleteOptions") return {};
  return bad_request(
      fmt::format("no kind \"{}\" is registered for version \"{}\" in scheme "
                  "\"pkg/runtime/scheme.go:111\"",
                  kind, string_in(body, "apiVersion")));
}

}  // namespace

Outcome<std::optional<std::int64_t>> number_option(const QueryItems& query, std::string_view key) {
  const std::string_view text = query_value(query, key);
  if (text.empty()) return std::nullopt;
  const auto number = parse_number<std::int64_t>(text);
  if (!number)
    return bad_request(
        fmt::format("strconv.ParseInt: parsing {}: {}", kube::quote(text), number.error()));
  return *number;
}

Outcome<WriteOptions> parse_write_options(const QueryItems& query, std::string_view kind) {
  WriteOptions options;
  std::vector<Problem> problems;
  options.dry_run = read_dry_run(query, problems);
  options.field_manager = replace_invalid_utf8(query_value(query, "fieldManager"));
  check_manager(options.field_manager, problems);
  const std::string_view validation = query_value(query, "fieldValidation");
  if (const auto parsed = parse_field_validation(validation))
    options.field_validation = *parsed;
  else
    problems.push_back(
        kube::not_supported("fieldValidation", validation, {"", "Ignore", "Strict", "Warn"}));
  options.force = query_flag(query, "force");
  if (!problems.empty()) return invalid_options(kind, problems);
  return options;
}

Outcome<std::optional<Revision>> parse_revision(const QueryItems& query) {
  const std::string_view text = query_value(query, "resourceVersion");
  if (text.empty()) return std::nullopt;
  const auto revision = parse_number<Revision>(text);
  if (revision) return *revision;
  const std::string shown = kube::quote(text);
  return bad_request(
      fmt::format("resourceVersion: Invalid value: {}: strconv.ParseUint: parsing {}: {}", shown,
                  shown, revision.error()));
}

Outcome<ListOptions> parse_list_options(const QueryItems& query) {
  ListOptions options;
  const std::string_view labels = query_value(query, "labelSelector");
  auto selector = kube::parse_label_selector(labels);
  if (!selector) return bad_request(selector_problem(labels, selector.error().message));
  options.labels = *std::move(selector);
  TRY(options.fields, parse_field_selector(query_value(query, "fieldSelector")));
  TRY(const auto limit, number_option(query, "limit"));
  options.limit = limit.value_or(0);
  TRY(const auto timeout, number_option(query, "timeoutSeconds"));
  options.timeout_seconds = timeout.value_or(0);
  options.continues = query_value(query, "continue");
  options.bookmarks = query_flag(query, "allowWatchBookmarks");
  if (!query_value(query, "sendInitialEvents").empty())
    options.send_initial_events = query_flag(query, "sendInitialEvents");
  TRY(options.match, parse_match(query));
  options.watch = query_flag(query, "watch");
  auto revision = parse_revision(query);
  if (!revision && !options.watch)
    return bad_request("invalid resource version: " +
                       string_in(revision.error().status, "message"));
  if (!revision) return Refused(std::move(revision).error());
  options.revision = *revision;
  std::vector<Problem> problems;
  if (options.watch)
    check_watch_list(options, problems);
  else
    check_list(options, problems);
  if (!problems.empty()) return invalid_options("ListOptions", problems);
  if (!options.continues.empty() && options.revision.value_or(0) != 0)
    return bad_request("specifying resource version is not allowed when using continue");
  return options;
}

Outcome<DeleteOptions> parse_delete_options(const json::object* body, const QueryItems& query) {
  DeleteOptions options;
  std::vector<Problem> problems;
  std::string propagation;
  bool orphan = false;
  bool orphan_is_said = false;
  if (body) {
    CHECK_OK(check_delete_kind(*body));
    // What is of another type would be taken for absent, and more be deleted than was asked for.
    json::object typed = *body;
    CHECK_OK(kube::canonicalize(typed, "v1", "DeleteOptions"));
    options.dry_run = read_dry_run(texts_in(typed, "dryRun"), problems);
    if (value_in(typed, "gracePeriodSeconds"))
      options.grace_seconds = integer_in(typed, "gracePeriodSeconds");
    options.uid = string_in(typed, "preconditions.uid");
    options.resource_version = string_in(typed, "preconditions.resourceVersion");
    propagation = string_in(typed, "propagationPolicy");
    orphan_is_said = value_in(typed, "orphanDependents") != nullptr;
    orphan = true_in(typed, "orphanDependents");
  } else {
    options.dry_run = read_dry_run(query, problems);
    TRY(options.grace_seconds, number_option(query, "gracePeriodSeconds"));
    propagation = query_value(query, "propagationPolicy");
    orphan = query_flag(query, "orphanDependents");
    orphan_is_said = !query_value(query, "orphanDependents").empty();
  }
  if (orphan_is_said && !propagation.empty())
    problems.push_back(
        kube::invalid("propagationPolicy", kube::quote(propagation),
                      "orphanDependents and deletionPropagation cannot be both set"));
  if (!problems.empty()) return invalid_options("DeleteOptions", problems);
  TRY(options.propagation, parse_propagation(propagation));
  if (orphan && options.propagation == Propagation::kDefault)
    options.propagation = Propagation::kOrphan;
  return options;
}

std::string encode_continue(const ContinueToken& token) {
  const json::object body{{"v", "meta.k8s.io/v1"},
                          {"rv", token.revision},
                          {"ns", token.after.ns},
                          {"name", token.after.name}};
  std::string text = encode_base64(encode_json(body));
  // Unpadded and safe in a URL, as Kubernetes' tokens are.
  while (text.ends_with('=')) text.pop_back();
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return text;
}

Result<ContinueToken> decode_continue(std::string_view text) {
  const auto bad = [] {
    return fail(Error::Kind::kBadRequest,
                "continue key is not valid: it was not made by this server");
  };
  std::string base64(text);
  for (char& c : base64) c = c == '-' ? '+' : c == '_' ? '/' : c;
  while (base64.size() % 4 != 0) base64 += '=';
  const auto bytes = decode_base64(base64);
  if (!bytes) return bad();
  const auto body = decode_json(*bytes);
  if (!body || !body->is_object()) return bad();
  const json::object& object = body->get_object();
  ContinueToken token{.revision = static_cast<Revision>(number_in(object, "rv")),
                      .after = {string_in(object, "ns"), string_in(object, "name")}};
  if (token.after.name.empty()) return bad();
  return token;
}

}  // namespace dynamod::apiserver

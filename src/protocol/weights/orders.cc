// Both messages are JSON objects whose members have the names of the fields, in camel case.
#include "protocol/weights/orders.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "protocol/lora/worker_text.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::weights {

namespace {

constexpr std::array kWeightsReasons{
    Reason::kVerified,        Reason::kWorkerStarting,    Reason::kResolving,
    Reason::kDownloading,     Reason::kVerifying,         Reason::kSourceNotFound,
    Reason::kSourceDenied,    Reason::kSourceUnavailable, Reason::kSourceChanged,
    Reason::kDownloadFailed,  Reason::kDigestMismatch,    Reason::kSignatureInvalid,
    Reason::kInvalidModel,    Reason::kNoSpace,           Reason::kVolumeFailed,
    Reason::kUnreachable,     Reason::kAgentDenied,       Reason::kAgentRequired,
    Reason::kWeightsNotFound, Reason::kWeightsMismatch,   Reason::kPinConflict};

constexpr std::size_t kRevisionBytesMax = 128;

std::unexpected<Error> malformed(std::string message) {
  return fail(Error::Kind::kBadRequest, std::move(message));
}

Result<json::object> message_of(std::string_view text) {
  Result<json::value> value = decode_json(text, {.size_bytes_max = kMessageBytesMax});
  if (!value || !value->is_object()) return malformed("it is not a JSON object, or too long");
  return std::move(value->get_object());
}

std::uint64_t count_in(const json::object& object, std::string_view name) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(integer_in(object, name), 0));
}

json::array array_of(const std::vector<std::string>& texts) {
  json::array array(texts.begin(), texts.end());
  return array;
}

bool fits(const std::vector<std::string>& names, std::size_t count_max) {
  std::size_t bytes = 0;
  for (const std::string& name : names) {
    if (name.size() > kFileNameBytesMax) return false;
    bytes += name.size();
  }
  return names.size() <= count_max && bytes <= kNamesBytesMax;
}

Result<Pin> parse_pin(const json::object& object) {
  Pin pin = decode_pin(object);
  if (pin == Pin() || is_valid(pin)) return pin;
  return malformed("its revision, digest or size is invalid");
}

Result<Origins> parse_origins(const json::object& object) {
  Origins origins{.peers = texts_in(object, "peers")};
  origins.reads_at_once =
      std::clamp<std::size_t>(count_in(object, "readsAtOnce"), 1, kFilesAtOnceMax);
  for (const json::value& origin : array_in(object, "files")) {
    if (!origin.is_int64() || origin.get_int64() < kFromSource ||
        std::cmp_greater_equal(origin.get_int64(), origins.peers.size())) {
      return malformed("an origin names no peer");
    }
    origins.files.push_back(static_cast<int>(origin.get_int64()));
  }
  return origins;
}

}  // namespace

std::span<const Reason> all_reasons() {
  return kWeightsReasons;
}

std::optional<Reason> parse_reason(std::string_view word) {
  return lora::parse_reason(word, kWeightsReasons);
}

json::object encode_pin(const Pin& pin) {
  json::object object{{"revision", pin.revision},
                      {"digest", pin.digest},
                      {"files", pin.files},
                      {"sizeBytes", pin.size_bytes}};
  if (pin.selection == Selection()) return object;
  object["rule"] = std::to_underlying(pin.selection.rule);
  object["names"] = array_of(pin.selection.names);
  object["leftOut"] = array_of(pin.selection.left_out);
  object["missing"] = array_of(pin.selection.missing);
  return object;
}

Pin decode_pin(const json::object& object) {
  return {std::string(text_in(object, "revision")),
          std::string(text_in(object, "digest")),
          static_cast<std::uint64_t>(integer_in(object, "files")),
          static_cast<std::uint64_t>(integer_in(object, "sizeBytes")),
          {rule_of(integer_in(object, "rule")), texts_in(object, "names"),
           texts_in(object, "leftOut"), texts_in(object, "missing")}};
}

bool is_valid(const Pin& pin) {
  const auto is_allowed = [](char c) {
    return is_alphanumeric(c) || std::string_view("-_.:").contains(c);
  };
  return !pin.revision.empty() && pin.revision.size() <= kRevisionBytesMax &&
         is_alphanumeric(pin.revision.front()) && std::ranges::all_of(pin.revision, is_allowed) &&
         (pin.digest.empty() || lora::is_content_digest(pin.digest)) && pin.files <= kFilesMax &&
         pin.size_bytes <= kModelBytesMax && fits(pin.selection.names, kFilesMax) &&
         fits(pin.selection.left_out, kLeftOutMax) && fits(pin.selection.missing, kLeftOutMax);
}

std::string encode_order(const Order& order) {
  if (!order.refusal.empty())
    return encode_json(json::object{{"name", order.name}, {"refusal", order.refusal}});
  json::object origins;
  origins["readsAtOnce"] = order.origins.reads_at_once;
  origins["peers"] = array_of(order.origins.peers);
  origins["files"] = json::array(order.origins.files.begin(), order.origins.files.end());
  json::object object{{"name", order.name},
                      {"uid", order.uid},
                      {"modelName", order.model_name},
                      {"uri", order.uri},
                      {"isPinned", order.is_pinned},
                      {"isServed", order.is_served},
                      {"allowsCode", order.allows_code},
                      {"retry", order.retry},
                      {"rule", std::to_underlying(order.rule)},
                      {"mayLackWeights", !order.needs.weights},
                      {"needsTokenizer", order.needs.tokenizer},
                      {"tokenizerFollowsLayout", order.needs.tokenizer_follows_layout},
                      {"layout", std::to_underlying(order.needs.layout)},
                      {"namedDigest", order.named_digest},
                      {"resolveAfterSeconds", order.resolve_after_seconds},
                      {"pod", order.pod}};
  object["endedPods"] = array_of(order.ended_pods);
  object["include"] = array_of(order.include);
  object["terms"] = lora::encode_source_terms(order.terms);
  object["pin"] = encode_pin(order.pin);
  object["holders"] = array_of(order.holders);
  object["origins"] = std::move(origins);
  return encode_json(object);
}

Result<Order> parse_order(std::string_view text) {
  TRY(const json::object object, message_of(text));
  const auto member = [&object](std::string_view name) {
    return std::string(text_in(object, name));
  };
  Order order{.name = member("name"), .refusal = member("refusal")};
  if (!order.refusal.empty()) return order;
  order.uid = member("uid");
  order.model_name = member("modelName");
  order.uri = member("uri");
  order.include = texts_in(object, "include");
  Result<lora::SourceTerms> terms = lora::parse_source_terms(object_in(object, "terms"));
  if (!terms) return malformed(terms.error().message);
  order.terms = *std::move(terms);
  TRY(order.pin, parse_pin(object_in(object, "pin")));
  order.is_pinned = true_in(object, "isPinned");
  order.is_served = true_in(object, "isServed");
  order.allows_code = true_in(object, "allowsCode");
  order.retry = member("retry");
  order.holders = texts_in(object, "holders");
  TRY(order.origins, parse_origins(object_in(object, "origins")));
  order.rule = rule_of(integer_in(object, "rule"));
  order.needs = {!true_in(object, "mayLackWeights"), true_in(object, "needsTokenizer")};
  if (const auto layout = count_in(object, "layout");
      layout <= std::to_underlying(Layout::kMistral))
    order.needs.layout = static_cast<Layout>(layout);
  order.needs.tokenizer_follows_layout = true_in(object, "tokenizerFollowsLayout");
  order.named_digest = member("namedDigest");
  order.resolve_after_seconds = static_cast<std::uint32_t>(count_in(object, "resolveAfterSeconds"));
  order.pod = member("pod");
  order.ended_pods = texts_in(object, "endedPods");
  if (order.uid.empty() || order.uri.empty() || !is_repository_name(order.model_name) ||
      order.include.size() > kIncludesMax || (order.is_pinned && order.pin.revision.empty())) {
    return malformed("it needs a uid, a uri, a repository's name, and a revision if it is pinned");
  }
  return order;
}

std::size_t files_at_once(unsigned cores, std::uint64_t memory_bytes) {
  // The page cache between a file's writer and its hash counts for the container's limit.
  constexpr std::uint64_t kMemoryBytesPerFile = std::uint64_t{32} << 20;
  const auto fitting = std::min<std::uint64_t>(cores, memory_bytes / kMemoryBytesPerFile);
  return std::clamp<std::size_t>(fitting, kFilesAtOnceMin, kFilesAtOnceMax);
}

std::string encode_report(const Report& report) {
  json::object object{{"reason", to_string(report.reason)},
                      {"message", report.message},
                      {"uid", report.uid},
                      {"held", report.held},
                      {"files", report.files},
                      {"codeFiles", report.code_files},
                      {"canRead", report.can_read},
                      {"canCopy", report.can_copy},
                      {"doneBytes", report.done_bytes},
                      {"sourceBytes", report.source_bytes},
                      {"peerBytes", report.peer_bytes},
                      {"rule", std::to_underlying(report.rule)},
                      {"warning", report.warning},
                      {"cause", lora::word_of(report.cause)}};
  object["filesAtOnce"] = report.files_at_once;
  object["silentPods"] = array_of(report.silent_pods);
  object["found"] = encode_pin(report.found);
  json::array& bad_peers = make_array(object, "badPeers");
  for (const BadPeer& peer : report.bad_peers)
    bad_peers.emplace_back(json::object{{"address", peer.address}, {"file", peer.file}});
  return encode_json(object);
}

Result<Report> parse_report(std::string_view text) {
  TRY(const json::object object, message_of(text));
  if (text_in(object, "reason").empty()) return malformed("it has no reason");
  // A newer agent may know more failures.
  Report report{.reason = parse_reason(text_in(object, "reason")).value_or(Reason::kDownloadFailed),
                .message = lora::worker_text(text_in(object, "message")),
                .uid = std::string(text_in(object, "uid")),
                .held = std::string(text_in(object, "held")),
                .files = std::string(text_in(object, "files")),
                .code_files = std::min<std::uint64_t>(count_in(object, "codeFiles"), kFilesMax),
                .can_read = true_in(object, "canRead"),
                .can_copy = true_in(object, "canCopy"),
                .done_bytes = count_in(object, "doneBytes"),
                .source_bytes = count_in(object, "sourceBytes"),
                .peer_bytes = count_in(object, "peerBytes"),
                .rule = rule_of(integer_in(object, "rule")),
                .silent_pods = texts_in(object, "silentPods"),
                .warning = lora::worker_text(text_in(object, "warning")),
                .cause = lora::parse_cause(text_in(object, "cause"))};
  report.files_at_once =
      std::clamp<std::size_t>(count_in(object, "filesAtOnce"), kFilesAtOnceMin, kFilesAtOnceMax);
  TRY(report.found, parse_pin(object_in(object, "found")));
  if (!report.held.empty() && !lora::is_content_digest(report.held))
    return malformed("what it holds is no digest");
  if (!report.files.empty() && report.files.size() != report.found.files)
    return malformed("its files are not those that it has found");
  for (const json::value& peer : array_in(object, "badPeers")) {
    if (!peer.is_object()) continue;
    const std::int64_t file = integer_in(peer.get_object(), "file", BadPeer::kAllFiles);
    if (file < BadPeer::kAllFiles || std::cmp_greater_equal(file, kFilesMax)) continue;
    report.bad_peers.push_back({string_at(peer, "address"), static_cast<int>(file)});
  }
  return report;
}

}  // namespace dynamod::weights

#include "cli/adapters/check_model.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapter/weights/model_store.h"
#include "base/text/size.h"
#include "protocol/weights/layout_advice.h"
#include "ui/check_report.h"
#include "ui/console.h"

namespace dynamod::cli {
namespace {

adapter::ModelStore model_store(AdapterDoors& doors, const CheckFlags& flags) {
  return {doors.services(), make_sources(doors), {.cache = prepare_cache(flags.cache, doors.env)}};
}

std::vector<std::string> model_notes(const weights::Selection& selection) {
  std::vector<std::string> notes;
  if (std::string unmet =
          weights::unmet_need({.tokenizer = true, .tokenizer_follows_layout = true}, selection);
      !unmet.empty())
    notes.push_back(std::move(unmet));
  if (std::string advice = weights::layout_advice(selection); !advice.empty())
    notes.push_back(std::move(advice));
  return notes;
}

void print_model(const std::string& uri, const weights::Pin& pin) {
  const auto line = [](std::string_view name, const std::string& value) {
    if (!value.empty()) print_line(fmt::format("{:<9} {}", name, report_line(value)));
  };
  line("MODEL", uri);
  line("REVISION", pin.revision);
  line("DIGEST", pin.digest);
  line("SIZE", fmt::format("{} in {} files", size_text(pin.size_bytes), pin.files));
  line("LEFT OUT", fmt::format("{}", fmt::join(pin.selection.left_out, ", ")));
  for (const std::string& note : model_notes(pin.selection)) line("NOTE", note);
  line("OK", "as a base model; it is not an adapter");
}

json::object model_json(const std::string& uri, const adapter::ModelResult<weights::Pin>& pin) {
  json::object report = pin ? weights::encode_pin(*pin) : json::object();
  report["ok"] = pin.has_value();
  report["uri"] = uri;
  report["modelType"] = "base";
  if (pin) report["notes"] = json::value_from(model_notes(pin->selection));
  json::array& problems = report["problems"].emplace_array();
  if (!pin)
    problems.push_back(
        json::object{{"reason", to_string(pin.error().reason)}, {"message", pin.error().message}});
  return report;
}

}  // namespace

Async<bool> has_base_model(AdapterDoors* doors, const CheckFlags* flags) {
  adapter::ModelStore store = model_store(*doors, *flags);
  co_return co_await store.has_model(flags->uri);
}

Async<> check_base_model(AdapterDoors* doors, const CheckFlags* flags, lora::SourceTerms terms) {
  adapter::ModelStore store = model_store(*doors, *flags);
  const std::string digest = std::exchange(terms.digest, "");
  const adapter::ModelRequest request{{.uri = flags->uri,
                                       .terms = std::move(terms),
                                       .rule = weights::kNewestRule,
                                       .named_digest = digest}};
  adapter::ModelResult<weights::Pin> pin = co_await store.resolve(request);
  if (pin && !digest.empty() && pin->digest != digest) {
    pin = std::unexpected(adapter::ModelFailure{
        weights::Reason::kDigestMismatch,
        pin->digest.empty()
            ? "the source does not state every file's SHA-256, so only a worker can compare the "
              "digest: remove --digest"
            : fmt::format("the model has the digest {}, and {} is required", pin->digest, digest)});
  }
  const std::string uri = lora::redact_uri(flags->uri);
  if (flags->output == "json") {
    fmt::print("{}\n", encode_json(model_json(uri, pin)));
  } else if (pin) {
    print_model(uri, *pin);
  }
  if (pin) co_return Result<>();
  co_return Result<>(
      fail(Error::Kind::kInvalid,
           report_line("it is a base model, and not usable: " + pin.error().message)));
}

}  // namespace dynamod::cli

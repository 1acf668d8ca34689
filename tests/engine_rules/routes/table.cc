// With ENGINE VERSION, prints the rules of the routes. With a further FILE, a JSON list of requests
// and answers, prints what the gateway's own readers make of each.
#include <algorithm>
#include <cstddef>
#include <fstream>
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "print_table.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/route_rules.h"
#include "protocol/engines/rule_scope.h"
#include "protocol/inference/model_rewriter.h"
#include "protocol/inference/prompt_reader.h"
#include "protocol/inference/request_body.h"
#include "protocol/inference/routes.h"
#include "protocol/inference/usage_reader.h"
#include "protocol/placement/prompt.h"

namespace dynamod::engines {
namespace {

const char* word_of(Salt salt) {
  switch (salt) {
    case Salt::kHonoured:
      return "honoured";
    case Salt::kNotNeeded:
      return "not needed";
    case Salt::kIgnored:
      return "ignored";
    case Salt::kRefused:
      return "refused";
    case Salt::kClientKeys:
      break;
  }
  return "client keys";
}

base::json::array words_of(const UsageForms& usage) {
  base::json::array words;
  for (const auto& [word, has] : {std::pair("billed units", usage.billed_units),
                                  {"eval counts", usage.eval_counts},
                                  {"header", usage.header},
                                  {"meta info", usage.meta_info},
                                  {"seconds", usage.seconds},
                                  {"tokens", usage.tokens}}) {
    if (has) words.emplace_back(word);
  }
  return words;
}

base::json::value rules_of(EngineKind kind, EngineVersion version) {
  base::json::object rules;
  base::json::array without_model;
  for (const inference::Route& route : inference::routes()) {
    if (!inference::runs_model(route.operation)) without_model.emplace_back(route.path);
    for (const RouteRule& rule : route_rules()) {
      if (rule.engine != kind || !rule.versions.contains(version) ||
          std::ranges::count(rule.paths, route.path) == 0) {
        continue;
      }
      const Omissions omissions = omissions_on({kind, version}, route.path);
      rules[route.path] = base::json::object{{"salt", word_of(rule.salt)},
                                             {"usage", words_of(rule.usage)},
                                             {"drops block", omissions.block},
                                             {"drops line", omissions.line},
                                             {"executed", rule.evidence == Evidence::kExecuted}};
    }
  }
  return base::json::object{{"rules", rules}, {"without model", without_model}};
}

base::json::value read_answer(const inference::Route& route, const base::json::object& probe) {
  using inference::AnswerFormat;
  std::string answer(base::text_in(probe, "answer"));
  inference::UsageReader reader(
      route, answer.starts_with("data:") ? AnswerFormat::kEvents : AnswerFormat::kJson);
  reader.put(answer);
  reader.finish();
  const inference::Usage usage = reader.usage(0);
  return base::json::object{{"input", usage.input},
                            {"cached", usage.cached},
                            {"output", usage.output},
                            {"seconds", usage.audio_seconds},
                            {"estimated", usage.is_estimate}};
}

base::json::value read_request(const ServingEngine& engine, const inference::Route& route,
                               const base::json::object& probe) {
  const std::string body = base::encode_json(probe.at("request"));
  const inference::RequestFacts facts = inference::scan_request(route, {}, body).value();
  const placement::Prompt prompt =
      inference::read_prompt(route, facts, "", omissions_on(engine, route.path));
  return base::json::object{{"hash", prompt.blocks.empty() ? "" : std::to_string(prompt.blocks[0])},
                            {"names media", facts.names_media},
                            {"has controls", facts.has_controls}};
}

int print_readings(std::span<char*> arguments) {
  const ServingEngine engine{find_engine(arguments[1])->kind, parse_engine_version(arguments[2])};
  std::ifstream file(arguments[3]);
  const base::json::value probes =
      base::decode_json(std::string(std::istreambuf_iterator<char>(file), {})).value();
  base::json::array readings;
  for (const base::json::value& item : probes.as_array()) {
    const base::json::object& probe = item.as_object();
    const inference::Route& route = *inference::find_route(base::text_in(probe, "path"));
    readings.push_back(probe.contains("request") ? read_request(engine, route, probe)
                                                 : read_answer(route, probe));
  }
  fmt::print("{}\n", base::encode_json(readings));
  return 0;
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  using namespace dynamod::engines;
  if (argc == 4) return print_readings({argv, static_cast<std::size_t>(argc)});
  return print_table(argc, argv, rules_of);
}

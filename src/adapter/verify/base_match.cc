#include "adapter/verify/base_match.h"

#include <string>

#include <fmt/format.h>

#include "adapter/verify/base_name.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

// Such a copy comes with its publisher's edition of the template, and Unsloth replaces the template
// of any model with its own edition.
bool has_other_edition(const AdapterConfig& config, const BaseModel& base) {
  return config.is_from_unsloth || lower(base.name).contains("unsloth") ||
         may_be_different_editions(config.base_model, base.name);
}

}  // namespace

void check_base_name(const AdapterConfig& config, const Expected& expected, Findings& findings) {
  // Without a config.json, the name may be the user's own, and only a variant's name is evidence.
  const std::string& name = expected.base ? expected.base->name : expected.base_name;
  const auto differ = expected.base ? are_different_models : are_variants_of_one_model;
  if (!differ(config.base_model, name)) return;
  findings.warn(lora::kOtherBaseModel,
                fmt::format("it was trained on {} (base_model_name_or_path), and the base model is "
                            "{}: on other weights it does not answer as it was trained",
                            excerpt(config.base_model), excerpt(name)));
}

const ChatTemplate* served_template(const Expected& expected) {
  if (!expected.base || !expected.base->chat_template || expected.engine.slots.has_template_flag)
    return nullptr;
  return &*expected.base->chat_template;
}

void check_chat_template(const Expected& expected, AdapterReport& report) {
  const ChatTemplate* served = served_template(expected);
  if (served == nullptr || !report.chat_template || !expected.base) return;
  const TemplateDifference difference = compare_templates(*report.chat_template, *served);
  if (difference == TemplateDifference::kNone) return;
  Findings findings(report, expected.engine);
  if (difference == TemplateDifference::kCode ||
      (difference == TemplateDifference::kWording &&
       has_other_edition(report.config, *expected.base))) {
    return findings.note(
        "its chat template is another edition of the base model's, which the engine uses; both "
        "mark the turns alike");
  }
  findings.warn(lora::kOwnChatTemplate,
                "its chat template differs from the base model's, which the engine uses for all "
                "adapters: train with that one, start the engine with --chat-template, or send "
                "rendered prompts to /v1/completions");
}

}  // namespace dynamod::adapter

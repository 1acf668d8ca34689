// Any document and any patch of each kind, and any fields as managedFields: patching and applying
// never crash. The first line is the object, the second the patch (or the applied object).
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>

#include "kube/builtin/builtin.h"
#include "kube/client/apply_plan.h"
#include "kube/patch/json_patch.h"
#include "kube/patch/merge_patch.h"
#include "kube/patch/strategic_patch.h"
#include "local/apiserver/apply/apply.h"

namespace dynamod {
namespace {

using namespace apiserver;

void check_merge_patch(const json::value& target, const json::value& patch) {
  const json::value once = kube::merge_patch(target, patch);
  (void)encode_json(once);
}

void check_json_patch(const json::value& target, const json::value& patch) {
  const auto decoded = kube::decode_json_patch(patch);
  if (decoded && (target.is_object() || target.is_array()))
    (void)kube::apply_json_patch(target, decoded->operations);
}

// Fields may be managed in versions that are not served any more.
Result<std::optional<VersionedObject>> no_other_version(const json::object& /*object*/,
                                                        std::string_view /*api_version*/) {
  return std::nullopt;
}

void check_apply(const json::object& live, const json::object& applied) {
  static const char* const kKinds[] = {"Deployment", "ControllerRevision"};
  for (const char* name : kKinds) {
    const ManagedKind kind{.api_version = "apps/v1",
                           .kind = name,
                           .schema = kube::builtin_schema("apps/v1", name),
                           .convert = no_other_version,
                           .empty = {{"apiVersion", "apps/v1"}, {"kind", name}}};
    const FieldOwner owner{.manager = "kubectl"};
    json::object config = applied;
    config["apiVersion"] = "apps/v1";
    config["kind"] = name;
    const auto result = apply(live, config, kind, owner, Force::kNo);
    // What was applied can be applied again, and changes nothing more.
    if (const auto forced = apply(live, config, kind, owner, Force::kYes); forced && result) {
      const auto again = apply(*forced, config, kind, owner, Force::kNo);
      if (!again) std::cerr << again.error().error.message << "\n" << encode_json(*forced) << "\n";
      DYN_ASSERT(again.has_value());
    }
    json::object next = applied;
    track_update(&live, next, kind, owner);
  }
}

void check_client_apply(const json::object& live, json::object manifest) {
  manifest["apiVersion"] = "apps/v1";
  for (const char* kind : {"Deployment", "Custom"}) {
    manifest["kind"] = kind;
    (void)client::check_manifest_strings(manifest);
    client::adopt_applied_annotations(manifest, live);
    (void)client::apply_patch_for(client::with_last_applied(manifest), live);
  }
}

}  // namespace
}  // namespace dynamod

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)client::without_patched_object(R"(patch: Invalid value: ")" + std::string(text));
  const auto line_end = text.find('\n');
  if (line_end == std::string_view::npos) return 0;
  const auto target = decode_json(text.substr(0, line_end));
  const auto patch = decode_json(text.substr(line_end + 1));
  if (!target || !patch) return 0;
  check_merge_patch(*target, *patch);
  check_json_patch(*target, *patch);
  if (!target->is_object() || !patch->is_object()) return 0;
  (void)kube::strategic_patch(target->get_object(), patch->get_object(),
                              *kube::builtin_schema("apps/v1", "Deployment"));
  check_apply(target->get_object(), patch->get_object());
  check_client_apply(target->get_object(), patch->get_object());
  return 0;
}

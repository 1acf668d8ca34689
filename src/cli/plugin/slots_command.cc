// `kubectl dynamo slots`: reads a workload, and writes it back with other slots.
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/async.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "cli/plugin/command.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/session.h"
#include "controllers/graph/render/wanted.h"
#include "install/injection_record.h"
#include "install/slot_change.h"
#include "kube/client/call_options.h"
#include "kube/documents.h"
#include "kube/metadata.h"
#include "kube/resource.h"
#include "local/up/directories.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/placement/slots.h"
#include "ui/workload_types.h"

namespace dynamod::plugin {

namespace {

constexpr int kSlotWritesMax = 5;  // A controller may write the status after each read.

struct WorkloadKind {
  std::string_view word;
  kube::ResourceType type;
};

constexpr auto kWorkloadKinds = std::to_array<WorkloadKind>({
    {"dgd", ui::kGraphs},
    {"dcd", ui::kComponents},
    {"deployment", kube::kDeployments},
    {"statefulset", ui::kStatefulSets},
    {"lws", controllers::graph::kLeaderWorkerSets},
});

struct SlotChange {
  WorkloadKind kind;
  kube::ObjectKey key;
  std::string component;
  placement::Slots slots;
  bool is_dry_run = false;

  [[nodiscard]] std::string name() const { return fmt::format("{}/{}", kind.word, key.name); }
};

// The controller of a workload would undo a change.
Result<> check_unowned(const json::object& workload) {
  for (const json::value& owner : array_at(workload, "metadata.ownerReferences")) {
    const std::string kind = string_at(owner, "kind");
    const auto* known = std::ranges::find(kWorkloadKinds, kind,
                                          [](const WorkloadKind& each) { return each.type.kind; });
    if (known == kWorkloadKinds.end()) continue;
    return fail(Error::Kind::kInvalid, fmt::format("it belongs to {}/{}: change that instead",
                                                   known->word, string_at(owner, "name")));
  }
  return {};
}

// Returns nothing if the workload already has the slots.
Async<std::optional<install::SlotRollout>> write_slots(Session* session, SlotChange change) {
  CO_TRY(const json::value read, co_await session->client().get(change.kind.type, change.key));
  const json::object workload = read.is_object() ? read.get_object() : json::object();
  CO_CHECK(check_unowned(workload));
  CO_TRY(const json::object changed, install::with_slots(workload, change.component, change.slots));
  std::optional<install::SlotRollout> rollout;
  if (object_in(changed, "spec") != object_in(workload, "spec"))
    rollout = install::slot_rollout(workload, changed);
  if (!rollout || change.is_dry_run) co_return rollout;
  json::object patch;
  for (const auto& [name, value] : object_in(changed, "spec")) {
    const json::value* before = value_in(object_in(workload, "spec"), name);
    if (before == nullptr || *before != value) make_object(patch, "spec")[name] = value;
  }
  const json::object& annotations = object_at(changed, "metadata.annotations");
  if (const json::value* record = value_in(annotations, install::kInjectedAnnotation))
    make_object(make_object(patch, "metadata"), "annotations")[install::kInjectedAnnotation] =
        *record;
  const client::PatchOptions options{
      .resource_version = std::string(text_at(workload, "metadata.resourceVersion"))};
  CO_CHECK(co_await session->client().merge_patch(change.kind.type, change.key, patch, options));
  co_return rollout;
}

Async<> run_slots(Session& session, Arguments arguments) {
  const std::string target = arguments.text("WORKLOAD");
  const std::size_t slash = target.find('/');
  const auto* kind =
      std::ranges::find(kWorkloadKinds, target.substr(0, slash), &WorkloadKind::word);
  if (kind == kWorkloadKinds.end() || slash == std::string::npos || slash + 1 == target.size()) {
    co_return session.wrong_usage(
        "WORKLOAD is dgd/NAME, dcd/NAME, deployment/NAME, statefulset/NAME or lws/NAME");
  }
  // A second engine would start on the same GPU, and the next start would drop the change.
  if (cli::is_serve_directory(session.directory())) {
    co_return fail(Error::Kind::kInvalid,
                   "`dynamod serve` chooses the slots at its start: start it again with "
                   "--max-loras and --max-cpu-loras after --");
  }
  const auto count = [&arguments](const char* flag) {
    return arguments.has(flag) ? static_cast<std::uint32_t>(arguments.integer(flag)) : 0;
  };
  const SlotChange change{
      .kind = *kind,
      .key = {session.ns(), target.substr(slash + 1)},
      .component = arguments.has("--component") ? arguments.text("--component") : "",
      .slots = {.host = count("--host-slots"), .batch = count("--batch-slots")},
      .is_dry_run = arguments.is_on("--dry-run")};
  auto changed = co_await write_slots(&session, change);
  for (int writes = 1; writes < kSlotWritesMax; ++writes) {
    if (changed || changed.error().kind != Error::Kind::kConflict) break;
    changed = co_await write_slots(&session, change);
  }
  if (!changed) co_return std::unexpected(std::move(changed).error().within(change.name()));
  const std::optional<install::SlotRollout> rollout = *std::move(changed);
  if (!rollout) co_return Session::print(change.name() + " unchanged\n");
  std::string result = rollout->restarts ? " changed, and its workers restart\n" : " changed\n";
  if (change.is_dry_run) result = " changed (dry run)\n";
  CO_CHECK(Session::print(change.name() + result));
  if (!rollout->note.empty()) Session::note(rollout->note);
  if (!change.is_dry_run)
    Session::note("Put the same numbers into your manifest, or its next apply may undo them.");
  co_return Result<>();
}

Argument slot_count(std::string name, std::string help) {
  Argument argument{.name = std::move(name), .help = std::move(help), .type = ValueType::kInteger};
  return argument.between(1, engines::kSlotsMax);
}

}  // namespace

SessionCommand slots_command() {
  return {
      .name = "slots",
      .help = "change the slots of a workload's engines, which restarts its workers",
      .arguments = {{.name = "WORKLOAD",
                     .help = "dgd/NAME, dcd/NAME, deployment/NAME, statefulset/NAME or lws/NAME",
                     .required = true},
                    {.name = "--component",
                     .help = "the graph's component, if several run an engine"},
                    slot_count("--batch-slots", "different adapters in one batch").require(),
                    slot_count("--host-slots", "adapters in a worker's RAM"),
                    {.name = "--dry-run",
                     .help = "say what would be done, and change nothing",
                     .type = ValueType::kSwitch}},
      .examples = {"slots dgd/my-fleet --batch-slots 32 --host-slots 128"},
      .changes = true,
      .run = run_slots};
}

}  // namespace dynamod::plugin

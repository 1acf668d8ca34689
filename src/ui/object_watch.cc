// One informer a kind. It keeps nothing of an object but its state: documents are read when they
// change.
#include "ui/object_watch.h"

#include <utility>

#include "base/document/json_fields.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kube/documents.h"
#include "kube/pod.h"

namespace dynamod::cli {

namespace {

constexpr kube::ResourceType kStatefulSetType{"apps", "v1", "statefulsets", "StatefulSet"};
constexpr kube::ResourceType kDaemonSetType{"apps", "v1", "daemonsets", "DaemonSet"};

struct StatedObject {
  kube::ObjectMeta metadata;
  ObjectState state;
};

// Kinds are told by their documents: items of a list have none, so the type gives it.
template <const kube::ResourceType& Type>
runtime::ErasedEntry decode(const json::value& document, std::vector<kube::Problem>& problems,
                            TextPool& /*texts*/) {
  auto stated = std::make_shared<StatedObject>();
  if (const auto* object = document.if_object()) {
    if (const auto* metadata = object->if_contains("metadata"))
      stated->metadata = kube::from_json<kube::ObjectMeta>(*metadata, problems);
    if (object->contains("kind")) {
      stated->state = state_of(*object);
    } else {
      json::object whole = *object;
      whole["kind"] = Type.kind;
      stated->state = state_of(whole);
    }
  }
  const kube::ObjectMeta* metadata = &stated->metadata;
  return {std::shared_ptr<const void>(std::move(stated)), metadata};
}

}  // namespace

class ObjectWatch::Kind {
 public:
  Kind(ObjectWatch& watch, const runtime::InformerServices& services,
       const kube::ResourceType& type, runtime::InformerCore::Decode decode)
      : name(type.kind), informer(services, type, {}, decode) {
    informer.on_change(
        [this, &watch](const runtime::ErasedObject& before, const runtime::ErasedObject& now) {
          const auto* object = static_cast<const StatedObject*>((now ? now : before).get());
          const Key key{name, {object->metadata.ns, object->metadata.name}};
          if (now)
            watch.put(key, object->state, object->metadata);
          else
            watch.drop(key);
        });
  }

  const std::string name;
  runtime::InformerCore informer;
};

ObjectWatch::ObjectWatch(const runtime::InformerServices& services, std::function<void()> on_change)
    : clock_(services.clock), on_change_(std::move(on_change)) {
  const auto add = [&](const kube::ResourceType& type, runtime::InformerCore::Decode read) {
    kinds_.push_back(std::make_unique<Kind>(*this, services, type, read));
  };
  add(kinds::DynamoGraphDeployment::kType, decode<kinds::DynamoGraphDeployment::kType>);
  add(kube::kDeployments, decode<kube::kDeployments>);
  add(kStatefulSetType, decode<kStatefulSetType>);
  add(kDaemonSetType, decode<kDaemonSetType>);
  add(kube::kJobs, decode<kube::kJobs>);
  add(kube::Pod::kType, decode<kube::Pod::kType>);
  add(kinds::DynamoModel::kType, decode<kinds::DynamoModel::kType>);
}

ObjectWatch::~ObjectWatch() = default;

void ObjectWatch::start() {
  for (const auto& kind : kinds_) kind->informer.start();
}

Async<> ObjectWatch::wait_synced() {
  for (const auto& kind : kinds_) co_await kind->informer.wait_answered();
  co_return Result<>();
}

Task<> ObjectWatch::stop() {
  for (const auto& kind : kinds_) co_await kind->informer.stop();
}

void ObjectWatch::note_write(const json::value& written) {
  const std::string kind = string_at(written, "kind");
  for (const auto& each : kinds_)
    if (each->name == kind) each->informer.note_write(written);
}

void ObjectWatch::put(const Key& key, ObjectState state, const kube::ObjectMeta& metadata) {
  const auto [entry, added] = objects_.try_emplace(key);
  if (added) entry->second.restarts_before = state.restarts;
  entry->second.has_owner = metadata.controller_owner() != nullptr;
  if (!added && entry->second.state == state) return;
  entry->second.state = std::move(state);
  entry->second.since = clock_.now();
  ++version_;
  on_change_();
}

void ObjectWatch::drop(const Key& key) {
  objects_.erase(key);
  ++version_;
  on_change_();
}

Progress progress_of(const ObjectWatch::Objects& objects,
                     const std::set<ObjectWatch::Key>& wanted) {
  bool waiting = false;
  for (const ObjectWatch::Key& key : wanted) {
    const auto found = objects.find(key);
    const Progress progress =
        found == objects.end() ? Progress::kWaiting : found->second.state.progress;
    if (progress == Progress::kFailed) return Progress::kFailed;
    waiting = waiting || progress == Progress::kWaiting;
  }
  return waiting ? Progress::kWaiting : Progress::kReady;
}

bool is_watched(std::string_view kind) {
  return kind == kinds::DynamoGraphDeployment::kType.kind || kind == kube::kDeployments.kind ||
         kind == kube::kJobs.kind || kind == kube::Pod::kType.kind ||
         kind == kinds::DynamoModel::kType.kind || kind == kStatefulSetType.kind ||
         kind == kDaemonSetType.kind;
}

}  // namespace dynamod::cli

// Lists each kind, keeps what belongs to dynamod, and then reads from the pods.
#include "ui/diagnosis/bundle/collect.h"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/timestamp.h"
#include "kinds/gateway_pod.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/source_history.h"
#include "kinds/worker/worker_port.h"
#include "kube/service.h"
#include "ui/diagnosis/cluster_reader.h"
#include "ui/diagnosis/why/workload.h"
#include "ui/view/poller.h"

namespace dynamod::diagnosis {

namespace {

constexpr std::size_t kKindBytesMax = std::size_t{8} << 20;  // several thousand models
constexpr std::size_t kLoggedContainersMax = 40;
constexpr std::size_t kMetricsBytesMax = std::size_t{512} << 10;

// Events come last, because they are selected by the other objects.
constexpr std::array kBundledTypes = {
    kinds::DynamoModel::kType,
    kGraphs,
    kComponents,
    kinds::SourceRevision::kType,
    kube::kDeployments,
    kWorkloadTypes.back(),
    kube::Pod::kType,
    kube::Service::kType,
    kube::Lease::kType,
    kube::ResourceType{"networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"},
    kCoreEvents};

bool has_our_label(const json::object& labels) {
  const std::string_view application = text_in(labels, "app.kubernetes.io/name");
  return application == cli::kOperatorName || application.starts_with("dynamod-") ||
         std::ranges::any_of(labels, [](const auto& label) {
           return label.key().starts_with("nvidia.com/dynamo-") ||
                  label.key().starts_with("dynamod.dev/");
         });
}

// A container that runs dynamod.
struct OwnContainer {
  int rank = 0;  // the operator, then pods that are not ready, then gateways, then agents
  kube::ObjectKey pod = {};
  std::string name = {};
  bool has_restarted = false;
  std::uint16_t metrics_port = 0;  // 0 if it cannot be asked
};

void add_own_containers(const kube::Pod& pod, const Installation& installation,
                        std::vector<OwnContainer>& out) {
  const bool is_operator = pod.metadata.label("app.kubernetes.io/name") == cli::kOperatorName;
  const bool is_gateway = pod.metadata.label(kinds::kComponentTypeLabel) == kinds::kGatewayType;
  for (const auto& [containers, statuses] :
       {std::pair(&pod.spec.containers, &pod.status.container_statuses),
        std::pair(&pod.spec.init_containers, &pod.status.init_container_statuses)}) {
    for (const kube::Container& container : *containers) {
      OwnContainer own{.rank = 3, .pod = pod.metadata.key(), .name = container.name};
      if (is_operator && container.name == "manager") {
        own.rank = 0;
        if (installation.form != InstallForm::kOneMachine)
          own.metrics_port = view::metrics_port(pod);
      } else if (is_gateway && container.name == kinds::kGatewayType) {
        own.rank = 2;
        own.metrics_port = view::metrics_port(pod);
      } else if (kinds::is_agent(container)) {
        own.metrics_port = kinds::worker_port_of(pod, std::nullopt);
      } else {
        continue;
      }
      if (!kube::is_ready(pod)) own.rank = std::min(own.rank, 1);
      const auto status =
          std::ranges::find(*statuses, container.name, &kube::ContainerStatus::name);
      own.has_restarted = status != statuses->end() && status->restart_count > 0;
      out.push_back(std::move(own));
    }
  }
}

class Collector {
 public:
  Collector(ClusterReader& reader, const InstallationFacts& facts)
      : reader_(reader), facts_(facts) {}

  Task<BundleContent> run() {
    for (const kube::ResourceType& type : kBundledTypes) co_await read_kind(type);
    for (const auto& [name, object] : facts_.objects) {
      if (object && object->as_object().contains("webhooks"))
        content_.objects["webhookconfigurations"].push_back(object->get_object());
    }
    co_await read_pods();
    co_return std::move(content_);
  }

 private:
  [[nodiscard]] bool is_wanted(const json::object& object) const {
    const std::string_view kind = text_in(object, "kind");
    if (kind == kCoreEvents.kind) {
      const std::string about(text_at(object, "involvedObject.name"));
      return kept_.contains({key_of(object).ns, about});
    }
    return kind.starts_with("Dynamo") || kind == "NetworkPolicy" ||
           key_of(object).name == cli::kLeaseName ||
           has_our_label(object_at(object, "metadata.labels")) ||
           has_our_label(object_at(object, "spec.template.metadata.labels"));
  }

  Task<> read_kind(kube::ResourceType type) {
    std::map<kube::ObjectKey, json::object> found;
    std::size_t bytes = 0;
    const auto keep = [&](json::object object) {
      if (bytes > kKindBytesMax || !is_wanted(object)) return;
      make_object(object, "metadata").erase("managedFields");
      bytes += encode_json(object).size();
      const kube::ObjectKey key = key_of(object);
      found.insert_or_assign(key, std::move(object));
    };
    std::set<std::string> namespaces = {facts_.scope};
    // The models in the operator's namespace may be another team's.
    if (!facts_.scope.empty() && !type.kind.starts_with("Dynamo") &&
        type != kinds::SourceRevision::kType)
      namespaces.insert(facts_.installation.options.ns);
    for (const std::string& ns : namespaces) {
      const client::ListQuery query{.ns = ns, .label_selector = selector_in(type, ns)};
      const auto scanned = co_await reader_.scan(type, query, keep);
      if (!scanned && scanned.error().kind != Error::Kind::kNotFound)
        content_.omissions.push_back(scanned.error().message);
    }
    if (bytes > kKindBytesMax)
      content_.omissions.push_back(fmt::format("{}: all but {}", type.plural, found.size()));
    for (auto& [key, object] : found) {
      kept_.insert(key);
      content_.objects[std::string(type.plural)].push_back(std::move(object));
    }
  }

  // Outside the scope, only the operator's own objects.
  [[nodiscard]] std::string selector_in(const kube::ResourceType& type,
                                        const std::string& ns) const {
    if (ns == facts_.scope || type == kCoreEvents || type == kube::Lease::kType) return "";
    return fmt::format("app.kubernetes.io/name={}", cli::kOperatorName);
  }

  std::vector<OwnContainer> choose_containers() {
    std::vector<OwnContainer> containers;
    for (const json::object& pod : content_.objects[std::string(kube::Pod::kType.plural)])
      add_own_containers(typed<kube::Pod>(pod), facts_.installation, containers);
    std::ranges::sort(containers, {}, [](const auto& own) { return std::tie(own.rank, own.pod); });
    if (containers.size() > kLoggedContainersMax) {
      content_.omissions.push_back(fmt::format("the logs and metrics of {} containers",
                                               containers.size() - kLoggedContainersMax));
      containers.resize(kLoggedContainersMax);
    }
    return containers;
  }

  Task<> read_pods() {
    std::vector<std::string> paths;
    std::vector<Async<std::string>> calls;
    for (const OwnContainer& own : choose_containers()) {
      const std::string stem = fmt::format("{}/{}", own.pod.text(), own.name);
      paths.push_back("logs/" + stem + ".log");
      calls.push_back(reader_.log(own.pod, own.name, ClusterReader::Run::kCurrent));
      if (own.has_restarted) {
        paths.push_back("logs/" + stem + ".previous.log");
        calls.push_back(reader_.log(own.pod, own.name, ClusterReader::Run::kPrevious));
      }
      if (own.metrics_port == 0) continue;
      paths.push_back("metrics/" + stem + ".txt");
      calls.push_back(reader_.get_from_pod(own.pod, own.metrics_port, "/metrics"));
    }
    ClusterReader::Answers answers = co_await reader_.all(std::move(calls));
    for (std::size_t i = 0; i < answers.size(); ++i) {
      if (!answers[i]) {
        content_.omissions.push_back(paths[i] + ": " + answers[i].error().message);
        continue;
      }
      std::string& text = content_.texts[paths[i]] = *std::move(answers[i]);
      if (text.size() <= kMetricsBytesMax) continue;
      text.resize(text.rfind('\n', kMetricsBytesMax) + 1);
      content_.omissions.push_back(paths[i] + ": its end");
    }
  }

  ClusterReader& reader_;
  const InstallationFacts& facts_;
  BundleContent content_;
  std::set<kube::ObjectKey> kept_;
};

}  // namespace

Task<BundleContent> collect_bundle(ClusterReader& reader, const InstallationFacts* facts,
                                   Report report) {
  BundleContent content;
  Collector collector(reader, *facts);
  if (facts->version) content = co_await collector.run();
  content.report = std::move(report);
  content.versions = {{"time", format_time(reader.clock().wall())},
                      {"plugin", cli::version_text()},
                      {"kubernetes", facts->version.value_or(nullptr)}};
  const InstallForm form = facts->installation.form;
  if (form == InstallForm::kHelm || form == InstallForm::kManifests)
    content.versions["operatorImage"] = facts->installation.options.image;
  co_return content;
}

}  // namespace dynamod::diagnosis

// The control plane alone, until it is told to stop.
#include "cli/machine/apiserver_command.h"

#include <utility>

#include "local/up/control_plane.h"
#include "local/up/served_kinds.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kThreads = 3;  // one for the journal, two for documents

Async<> serve(ProcessDoors* doors, ControlPlane* plane) {
  const Result<> started = co_await plane->start();
  if (started) {
    plane->serve();
    co_await doors->stop->wait();
    doors->log.info("Stopping on a signal");
  }
  co_await plane->stop();
  if (started) doors->log.info("Stopped");
  co_return started;
}

using MakeExtensions = ControlPlaneExtensions (*)(const ServesKind& serves);

Result<> run(const ApiServerFlags& flags, MakeExtensions make_extensions) {
  ProcessDoors doors(flags.log_level);
  const auto offload = make_thread_offload(doors.executor, kThreads);
  std::unique_ptr<ControlPlane> plane;
  ControlPlaneExtensions extensions =
      make_extensions([&](const kube::ResourceType& type) { return plane->serves(type); });
  extensions.conversions = served_conversions();  // graphs have two versions wherever they are
  plane = std::make_unique<ControlPlane>(doors, *offload, flags, std::move(extensions));
  return run_to_end(doors, serve(&doors, plane.get()));
}

}  // namespace

Result<> run_apiserver(const ApiServerFlags& flags) {
  return run(flags, [](const ServesKind& serves) -> ControlPlaneExtensions {
    return {.admissions = server_admissions(serves), .completions = served_completions()};
  });
}

Result<> run_test_apiserver(const ApiServerFlags& flags) {
  return run(flags, [](const ServesKind& /*serves*/) -> ControlPlaneExtensions {
    return {.admissions = server_warnings()};
  });
}

}  // namespace dynamod::cli

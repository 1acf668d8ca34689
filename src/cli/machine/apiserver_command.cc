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

Result<> run(const ApiServerFlags& flags, ControlPlaneExtensions extensions) {
  ProcessDoors doors(flags.log_level);
  const auto offload = make_thread_offload(doors.executor, kThreads);
  extensions.conversions = served_conversions();  // graphs have two versions wherever they are
  ControlPlane plane(doors, *offload, flags, std::move(extensions));
  return run_to_end(doors, serve(&doors, &plane));
}

}  // namespace

Result<> run_apiserver(const ApiServerFlags& flags) {
  return run(flags, {.admissions = server_admissions(), .completions = served_completions()});
}

Result<> run_test_apiserver(const ApiServerFlags& flags) {
  return run(flags, {.admissions = server_warnings()});
}

}  // namespace dynamod::cli

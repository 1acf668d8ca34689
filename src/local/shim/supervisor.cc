// One loop around poll(): containers, their streams, and the node's connections.
#include "local/shim/supervisor.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "local/shim/descendants.h"
#include "local/shim/log_file.h"
#include "local/shim/memory_group.h"
#include "local/shim/pod_shim.h"
#include "local/shim/process.h"
#include "local/shim/protocol.h"
#include "local/shim/session.h"

namespace dynamod::shim {

namespace {

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::int64_t kHangUpGrace = 5 * kSecond;  // of an exec whose caller has gone
// How often a supervisor without a client checks whether it is still needed.
constexpr int kUnattendedCheckMs = 5'000;
constexpr std::int64_t kFirstClientLimit = 60 * kSecond;

std::int64_t now_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  return now.tv_sec * kSecond + now.tv_nsec;
}

std::int64_t steady_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * kSecond + now.tv_nsec;
}

struct Container {
  Container(StartRequest request, Process process, std::unique_ptr<MemoryGroup> group)
      : run{.id = std::move(request.id),
            .name = std::move(request.name),
            .attempt = request.attempt,
            .running = true,
            .started_ns = now_ns()},
        program(std::move(process)),
        log(std::move(request.log_path)),
        environment(std::move(request.process.environment)),
        folder(std::move(request.process.folder)),
        memory(std::move(group)) {}

  RunStatus run;
  std::optional<Program> program;  // while it runs
  LogFile log;
  std::vector<std::string> environment;  // of execs too
  std::string folder;
  std::unique_ptr<MemoryGroup> memory;  // null: no limit
};

class Supervisor {
 public:
  Supervisor(base::UniqueFd listener, base::UniqueFd signals)
      : listener_(std::move(listener)), signals_(std::move(signals)) {}

  // Until kEnd, or until it is no longer needed.
  void serve() {
    while (!ended_) {
      collect_interests();
      std::vector<pollfd> fds;
      for (const Interest& interest : interests_) fds.push_back({interest.fd, interest.events, 0});
      const int ready = ::poll(fds.data(), fds.size(), next_deadline_ms());
      if (ready < 0 && errno != EINTR) ::_exit(1);
      if (sessions_.empty() && !is_needed(ready)) end();
      for (std::size_t i = 0; i < fds.size() && !ended_; ++i) {
        if (fds[i].revents != 0) interests_[i].ready();
      }
      end_abandoned();
      for (const auto& session : sessions_) {
        if (session->gone && session->exec) hang_up(session->exec->process());
      }
      sessions_.remove_if([](const auto& session) { return session->gone; });
    }
  }

 private:
  struct Interest {
    int fd;
    short events;
    std::function<void()> ready;
  };

  struct Abandoned {  // an exec whose caller has gone
    pid_t keeper;
    std::int64_t deadline;
  };

  // Streams first and signals last: what comes later may end the programs of those before.
  void collect_interests() {
    interests_.clear();
    for (Container& container : containers_) {
      if (!container.program) continue;
      watch_program(*container.program,
                    [this, &container](std::string_view bytes, LogStream stream) {
                      on_output(container, bytes, stream);
                    });
    }
    for (const auto& session : sessions_) {
      if (!session->exec || session->waiting_bytes() >= kWaitingBytesMax) continue;
      watch_program(*session->exec,
                    [&session = *session](std::string_view bytes, LogStream stream) {
                      send_output(session, bytes, stream);
                    });
    }
    for (const auto& session : sessions_) watch_session(*session);
    interests_.push_back({listener_.get(), POLLIN, [this] { accept_session(); }});
    interests_.push_back({signals_.get(), POLLIN, [this] { take_signals(); }});
  }

  using Output = std::function<void(std::string_view, LogStream)>;

  void watch_program(Program& program, Output output) {
    Process& process = program.process();
    const auto watch = [&](base::UniqueFd& fd, LogStream stream) {
      if (!fd.valid()) return;
      interests_.push_back({fd.get(), POLLIN, [&fd, stream, output] {
                              const auto take = [&](std::string_view bytes) {
                                output(bytes, stream);
                              };
                              if (fd.valid() && !read_available(fd.get(), take)) fd = {};
                            }});
    };
    watch(process.output, LogStream::kStdout);
    watch(process.errors, LogStream::kStderr);
    if (program.has_waiting()) {
      interests_.push_back({process.input.get(), POLLOUT, [&program] { program.write_waiting(); }});
    }
  }

  void watch_session(Session& session) {
    short events = 0;
    if (input_waiting(session) < kWaitingBytesMax) events |= POLLIN;
    if (session.waiting_bytes() > 0) events |= POLLOUT;
    interests_.push_back({session.fd(), events, [this, &session] { serve_session(session); }});
  }

  [[nodiscard]] std::size_t input_waiting(const Session& session) {
    if (session.exec) return session.exec->waiting_bytes();
    const Container* container = find(session.attached_to);
    return container != nullptr && container->program ? container->program->waiting_bytes() : 0;
  }

  static void send_output(Session& session, std::string_view bytes, LogStream stream) {
    session.send(stream == LogStream::kStdout ? FrameKind::kStdout : FrameKind::kStderr, bytes);
  }

  void on_output(Container& container, std::string_view bytes, LogStream stream) {
    container.log.write(stream, bytes, now_ns());
    for (const auto& session : sessions_) {
      if (session->attached_to != container.run.id || container.run.id.empty()) continue;
      // The container does not wait for those who look on.
      if (session->waiting_bytes() > kFrameBytesMax) session->gone = true;
      if (!session->gone) send_output(*session, bytes, stream);
    }
  }

  // --- sessions ---

  void accept_session() {
    base::UniqueFd socket(
        ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (socket.valid()) sessions_.push_back(std::make_unique<Session>(std::move(socket)));
  }

  void serve_session(Session& session) {
    std::vector<Frame> frames;
    if (!session.write_waiting() || !session.receive(frames)) session.gone = true;
    for (const Frame& frame : frames) {
      const auto done = answer(session, frame);
      if (done) continue;
      session.send(FrameKind::kFailed, done.error().message);
    }
  }

  Result<> answer(Session& session, const Frame& frame) {
    FieldReader fields(frame.fields);
    switch (frame.kind) {
      case FrameKind::kWatch:
        session.watching = true;
        session.send(FrameKind::kDone);
        session.send(FrameKind::kRuns, encode(runs()));
        return {};
      case FrameKind::kStart:
        return start(session, frame.fields);
      case FrameKind::kExec:
        return exec(session, frame.fields);
      case FrameKind::kSignal: {
        Container* container = find(fields.text());
        const auto number = static_cast<int>(fields.number());
        if (container != nullptr && container->program)
          container->program->process().signal(number);
        session.send(FrameKind::kDone);
        return {};
      }
      case FrameKind::kForget: {
        const std::string id = fields.text();
        containers_.remove_if([&](const Container& container) {
          return container.run.id == id && !container.run.running;
        });
        session.send(FrameKind::kDone);
        return {};
      }
      case FrameKind::kAttach: {
        const Container* container = find(fields.text());
        if (container == nullptr || !container->run.running) return not_running();
        session.attached_to = container->run.id;
        session.send(FrameKind::kDone);
        return {};
      }
      case FrameKind::kEnd:
        end();
        session.send(FrameKind::kDone);
        return {};
      default:
        return take_input(session, frame);
    }
  }

  static std::unexpected<Error> not_running() {
    return fail(Error::Kind::kNotFound, "the container is not running");
  }

  Result<> take_input(Session& session, const Frame& frame) {
    Container* container = find(session.attached_to);
    Program* program = session.exec ? &*session.exec : nullptr;
    if (program == nullptr && container != nullptr && container->program) {
      program = &*container->program;
    }
    if (program == nullptr) return {};  // it has ended meanwhile
    FieldReader fields(frame.fields);
    if (frame.kind == FrameKind::kStdin) program->feed(frame.fields);
    if (frame.kind == FrameKind::kStdinEnd) program->end_input();
    if (frame.kind == FrameKind::kResize) {
      const std::int64_t columns = fields.number();
      program->resize(columns, fields.number());
    }
    return {};
  }

  Result<> start(Session& session, std::string_view fields) {
    TRY(StartRequest request, decode_start(fields));
    std::unique_ptr<MemoryGroup> memory;
    if (request.memory_bytes_max > 0)
      memory = MemoryGroup::make(request.id, request.memory_bytes_max);
    const Surroundings around{request.mounts, request.stage, request.host_name,
                              memory ? memory->entrance() : -1};
    TRY(Process process, start_process(request.process, around, Leftovers::kEnd));
    containers_.emplace_back(std::move(request), std::move(process), std::move(memory));
    session.send(FrameKind::kDone);
    tell_watchers();
    return {};
  }

  Result<> exec(Session& session, std::string_view fields) {
    TRY(ExecRequest request, decode_exec(fields));
    Container* container = find(request.id);
    if (container == nullptr || !container->program) return not_running();
    Surroundings around;
    around.join = container->program->process().keeper;
    request.process.environment = container->environment;
    request.process.folder = container->folder;
    if (request.process.tty) request.process.environment.emplace_back("TERM=xterm");
    TRY(Process process, start_process(request.process, around, Leftovers::kLeave));
    session.exec.emplace(std::move(process));
    session.exec_in = request.id;
    session.send(FrameKind::kDone);
    return {};
  }

  void hang_up(const Process& process) {
    process.signal(SIGHUP);
    abandoned_.push_back({process.keeper, steady_ns() + kHangUpGrace});
  }

  void end_abandoned() {
    const std::int64_t now = steady_ns();
    std::erase_if(abandoned_, [now](const Abandoned& process) {
      if (process.deadline > now) return false;
      Process{process.keeper, {}, {}, {}}.signal(SIGKILL);
      return true;
    });
  }

  [[nodiscard]] int next_deadline_ms() const {
    if (abandoned_.empty()) return sessions_.empty() ? kUnattendedCheckMs : -1;
    const std::int64_t left = abandoned_.front().deadline - steady_ns();
    return static_cast<int>(std::max<std::int64_t>(left, 0) / 1'000'000 + 1);
  }

  // --- ends ---

  void take_signals() {
    signalfd_siginfo info{};
    while (::read(signals_.get(), &info, sizeof(info)) > 0) {
      // The machine goes down: the containers hear of it, and end as they do.
      if (info.ssi_signo != SIGTERM) continue;
      for (Container& container : containers_) {
        if (container.program) container.program->process().signal(SIGTERM);
      }
    }
    int status = 0;
    pid_t pid = 0;
    while ((pid = ::waitpid(-1, &status, WNOHANG)) > 0) on_end(pid, status);
  }

  void on_end(pid_t pid, int status) {
    std::erase_if(abandoned_, [pid](const Abandoned& process) { return process.keeper == pid; });
    for (Container& container : containers_) {
      if (container.program && container.program->process().keeper == pid) {
        finish(container, exit_code_of(status));
        return;
      }
    }
    for (const auto& session : sessions_) {
      if (session->exec && session->exec->process().keeper == pid) {
        finish_exec(*session, exit_code_of(status));
        return;
      }
    }
  }

  // Its processes are gone, so what is in the pipes is all there will be.
  void finish(Container& container, int exit_code) {
    const auto output = [&](std::string_view bytes, LogStream stream) {
      on_output(container, bytes, stream);
    };
    drain(container.program->process(), output);
    container.log.finish(now_ns());
    container.program.reset();
    container.run.running = false;
    container.run.finished_ns = now_ns();
    container.run.exit_code = exit_code;
    container.run.out_of_memory =
        exit_code == 128 + SIGKILL && container.memory && container.memory->has_killed();
    container.memory.reset();
    for (const auto& session : sessions_) {
      if (session->attached_to == container.run.id) {
        session->send(FrameKind::kExited, FieldWriter().number(exit_code).take());
      }
      if (session->exec && session->exec_in == container.run.id) {
        session->exec->process().signal(SIGKILL);
      }
    }
    end_strays();
    tell_watchers();
  }

  // What execs have left behind, and the program of a keeper that was killed from outside: the next
  // run must find its ports free.
  void end_strays() {
    std::vector<pid_t> keepers;
    for (Container& container : containers_) {
      if (container.program) keepers.push_back(container.program->process().keeper);
    }
    for (const auto& session : sessions_) {
      if (session->exec) keepers.push_back(session->exec->process().keeper);
    }
    for (const Abandoned& process : abandoned_) keepers.push_back(process.keeper);
    for (const pid_t pid : descendants(keepers)) ::kill(pid, SIGKILL);
  }

  static void finish_exec(Session& session, int exit_code) {
    const auto output = [&](std::string_view bytes, LogStream stream) {
      send_output(session, bytes, stream);
    };
    drain(session.exec->process(), output);
    session.exec.reset();
    session.send(FrameKind::kExited, FieldWriter().number(exit_code).take());
  }

  static void drain(Process& process, const Output& output) {
    const auto read_all = [&](const base::UniqueFd& fd, LogStream stream) {
      bool more = fd.valid();
      while (more) {
        more = false;
        const auto take = [&](std::string_view bytes) {
          more = true;
          output(bytes, stream);
        };
        if (!read_available(fd.get(), take)) return;
      }
    };
    read_all(process.output, LogStream::kStdout);
    read_all(process.errors, LogStream::kStderr);
  }

  // While there is no client. `ready` is the result of the last poll.
  [[nodiscard]] bool is_needed(int ready) const {
    // Without its socket, nothing could ever stop the pod.
    if (::access(std::string(kShimSocket).c_str(), F_OK) != 0 && errno == ENOENT) return false;
    if (ready != 0) return true;
    if (containers_.empty()) return steady_ns() - started_ns_ < kFirstClientLimit;
    return std::ranges::any_of(containers_, [](const Container& one) { return one.run.running; });
  }

  // Best effort: without the file, the next node reports the exit codes as unknown.
  void save_runs() const {
    const base::UniqueFd file(
        ::open(std::string(kShimLastRuns).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    const std::string fields = encode(runs());
    [[maybe_unused]] const auto written = ::write(file.get(), fields.data(), fields.size());
  }

  void end() {
    end_descendants([](void* self, pid_t pid,
                       int status) { static_cast<Supervisor*>(self)->on_end(pid, status); },
                    this);
    save_runs();
    ::unlink(std::string(kShimSocket).c_str());
    ended_ = true;
  }

  // --- containers ---

  Container* find(const std::string& id) {
    const auto found = std::ranges::find(
        containers_, id, [](const Container& container) { return container.run.id; });
    return found == containers_.end() ? nullptr : &*found;
  }

  [[nodiscard]] std::vector<RunStatus> runs() const {
    std::vector<RunStatus> all;
    for (const Container& container : containers_) all.push_back(container.run);
    return all;
  }

  void tell_watchers() {
    const std::string fields = encode(runs());
    for (const auto& session : sessions_) {
      if (session->watching) session->send(FrameKind::kRuns, fields);
    }
  }

  base::UniqueFd listener_;
  base::UniqueFd signals_;
  std::list<Container> containers_;
  std::list<std::unique_ptr<Session>> sessions_;
  std::vector<Abandoned> abandoned_;  // in the order of their deadlines
  std::vector<Interest> interests_;
  std::int64_t started_ns_ = steady_ns();
  bool ended_ = false;
};

}  // namespace

void supervise(base::UniqueFd listener, base::UniqueFd signals) {
  Supervisor(std::move(listener), std::move(signals)).serve();
}

}  // namespace dynamod::shim

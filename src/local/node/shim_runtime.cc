// Requests to a supervisor, each on a connection of its own: nothing can get out of step, and a
// restart of the node has nothing to restore.
#include "local/node/shim_runtime.h"

#include <utility>

#include "base/broadcast.h"
#include "base/mailbox.h"
#include "local/shim/pod_shim.h"

namespace dynamod::node {

namespace {

using shim::Frame;
using shim::FrameKind;

constexpr Duration kStartLimit = std::chrono::seconds(60);

class Channel {
 public:
  explicit Channel(std::unique_ptr<Stream> stream) : stream_(std::move(stream)) {}

  Async<Frame> next() {
    Frame frame;
    for (;;) {
      CO_TRY(const bool whole, reader_.next(frame));
      if (whole) co_return frame;
      CO_TRY(const std::string bytes, co_await stream_->read());
      if (bytes.empty()) co_return fail(Error::Kind::kUnavailable, "the pod's supervisor has gone");
      reader_.feed(bytes);
    }
  }

  Async<> send(FrameKind kind, std::string fields) {
    std::string bytes = shim::encode_frame(kind, fields);
    return stream_->write(std::move(bytes));
  }

  // Sends a request and waits for its answer.
  Async<> ask(FrameKind kind, std::string fields) {
    CO_CHECK(co_await send(kind, std::move(fields)));
    CO_TRY(const Frame answer, co_await next());
    if (answer.kind == FrameKind::kDone) co_return Result<>{};
    co_return fail(Error::Kind::kInvalid, answer.fields);
  }

  void close() { stream_->close(); }

 private:
  std::unique_ptr<Stream> stream_;
  shim::FrameReader reader_;
};

// What an exec's session shares with the task that writes for it: frames must not mix.
struct ExecLink {
  ExecLink(const Executor& executor, std::unique_ptr<Channel> taken)
      : channel(std::move(taken)), frames(executor, kWaitingFramesMax) {}

  static constexpr std::size_t kWaitingFramesMax = 1024;  // resizes; there is one write at a time

  void send(FrameKind kind, std::string fields) {
    if (frames.push({kind, std::move(fields)})) ++queued;
  }

  std::unique_ptr<Channel> channel;
  Mailbox<Frame> frames;
  std::uint64_t queued = 0;
  std::uint64_t written = 0;
  bool broken = false;
  Broadcast changed;
};

Async<> write_frames(std::shared_ptr<ExecLink> link) {
  while (!link->broken) {
    auto frame = co_await link->frames.pop();
    if (!frame) break;
    const auto sent = co_await link->channel->send(frame->kind, std::move(frame->fields));
    link->broken = !sent;
    ++link->written;
    link->changed.notify_all();
  }
  co_return Result<>{};
}

class ShimExec final : public kube::ExecSession {
 public:
  ShimExec(std::shared_ptr<ExecLink> link, bool ends_input)
      : link_(std::move(link)), ends_input_(ends_input) {}

  ~ShimExec() override {
    link_->frames.close();
    link_->channel->close();
  }

  Async<kube::ExecOutput> next() override {
    using Kind = kube::ExecOutput::Kind;
    CO_TRY(Frame frame, co_await link_->channel->next());
    if (frame.kind == FrameKind::kExited) {
      const auto code = static_cast<int>(shim::FieldReader(frame.fields).number());
      co_return kube::ExecOutput{.kind = Kind::kExited, .exit_code = code};
    }
    const Kind kind = frame.kind == FrameKind::kStderr ? Kind::kStderr : Kind::kStdout;
    co_return kube::ExecOutput{.kind = kind, .bytes = std::move(frame.fields)};
  }

  Async<> write_stdin(std::string bytes) override {
    link_->send(FrameKind::kStdin, std::move(bytes));
    const std::uint64_t mine = link_->queued;
    while (!link_->broken && link_->written < mine) co_await link_->changed.wait();
    if (link_->broken) co_return fail(Error::Kind::kUnavailable, "the process reads no more");
    co_return Result<>{};
  }

  void close_stdin() override {
    if (ends_input_) link_->send(FrameKind::kStdinEnd, "");
  }

  void resize(std::uint16_t columns, std::uint16_t rows) override {
    link_->send(FrameKind::kResize, shim::FieldWriter().number(columns).number(rows).take());
  }

 private:
  std::shared_ptr<ExecLink> link_;
  bool ends_input_;
};

class ShimSupervisor final : public PodSupervisor {
 public:
  ShimSupervisor(Executor executor, LocalSockets& sockets, std::shared_ptr<TaskGroup> tasks,
                 std::string path, std::unique_ptr<Stream> watch)
      : executor_(std::move(executor)),
        sockets_(sockets),
        tasks_(std::move(tasks)),
        path_(std::move(path)),
        watch_(std::move(watch)) {}

  Async<std::vector<shim::RunStatus>> next_runs() override {
    if (!watching_) CO_CHECK(co_await watch_.ask(FrameKind::kWatch, ""));
    watching_ = true;
    CO_TRY(const Frame frame, co_await watch_.next());
    co_return shim::decode_runs(frame.fields);
  }

  Async<> start(shim::StartRequest request) override {
    return ask(FrameKind::kStart, shim::encode(request));
  }

  Async<> signal(std::string run_id, int number) override {
    return ask(FrameKind::kSignal, shim::FieldWriter().text(run_id).number(number).take());
  }

  Async<> forget(std::string run_id) override {
    return ask(FrameKind::kForget, shim::FieldWriter().text(run_id).take());
  }

  Async<> end() override { return ask(FrameKind::kEnd, ""); }

  Async<std::unique_ptr<kube::ExecSession>> exec(shim::ExecRequest request) override {
    CO_TRY(auto channel, connect());
    const bool attaches = request.process.arguments.empty();
    if (attaches) {
      CO_CHECK(
          co_await channel->ask(FrameKind::kAttach, shim::FieldWriter().text(request.id).take()));
    } else {
      CO_CHECK(co_await channel->ask(FrameKind::kExec, shim::encode(request)));
    }
    auto link = std::make_shared<ExecLink>(executor_, std::move(channel));
    tasks_->spawn("write to a process", write_frames(link));
    co_return std::make_unique<ShimExec>(std::move(link), !attaches || request.process.stdin_open);
  }

 private:
  Result<std::unique_ptr<Channel>> connect() {
    TRY(auto stream, sockets_.connect(path_));
    return std::make_unique<Channel>(std::move(stream));
  }

  Async<> ask(FrameKind kind, std::string fields) {
    CO_TRY(auto channel, connect());
    co_return co_await channel->ask(kind, std::move(fields));
  }

  Executor executor_;
  LocalSockets& sockets_;
  std::shared_ptr<TaskGroup> tasks_;  // the runtime's
  std::string path_;
  Channel watch_;
  bool watching_ = false;
};

}  // namespace

Async<std::shared_ptr<PodSupervisor>> ShimRuntime::find(std::string folder) {
  std::string path = folder + "/" + std::string(shim::kShimSocket);
  auto stream = sockets_.connect(path);
  if (!stream) co_return fail(Error::Kind::kNotFound, stream.error().message);
  co_return std::make_shared<ShimSupervisor>(executor_, sockets_, tasks_, std::move(path),
                                             *std::move(stream));
}

Async<std::shared_ptr<PodSupervisor>> ShimRuntime::create(std::string folder) {
  Command command{.arguments = {program_, std::string(shim::kPodShimCommand), folder},
                  .environment = {{"PATH", "/usr/bin:/bin"}},
                  .limit = kStartLimit};
  CO_TRY(const Exited exited, co_await processes_.run(std::move(command)));
  if (exited.code != 0) {
    co_return fail(Error::Kind::kUnavailable, "start the pod's supervisor: " + exited.errors);
  }
  co_return co_await find(std::move(folder));
}

}  // namespace dynamod::node

// The bytes of the supervisor's protocol.
#include "local/shim/protocol.h"

#include <utility>

namespace dynamod::shim {

namespace {

void append_length(std::string& out, std::size_t length) {
  for (int shift = 0; shift < 32; shift += 8) out.push_back(static_cast<char>(length >> shift));
}

std::size_t read_length(std::string_view bytes) {
  std::size_t length = 0;
  for (std::size_t i = 0; i < 4; ++i) {
    length |= static_cast<std::size_t>(static_cast<unsigned char>(bytes[i])) << (8 * i);
  }
  return length;
}

void write_process(FieldWriter& out, const ProcessSpec& process) {
  out.texts(process.arguments).texts(process.environment).text(process.folder);
  out.number(process.stdin_open ? 1 : 0).number(process.tty ? 1 : 0);
}

ProcessSpec read_process(FieldReader& in) {
  ProcessSpec process;
  process.arguments = in.texts();
  process.environment = in.texts();
  process.folder = in.text();
  process.stdin_open = in.number() != 0;
  process.tty = in.number() != 0;
  return process;
}

std::unexpected<Error> nonsense(std::string_view what) {
  return fail(Error::Kind::kBadRequest,
              "the supervisor's protocol: " + std::string(what) + " makes no sense");
}

}  // namespace

std::string encode_frame(FrameKind kind, std::string_view fields) {
  std::string out;
  out.reserve(fields.size() + 5);
  append_length(out, fields.size() + 1);
  out.push_back(static_cast<char>(kind));
  out.append(fields);
  return out;
}

Result<bool> FrameReader::next(Frame& frame) {
  if (buffer_.size() < 4) return false;
  const std::size_t length = read_length(buffer_);
  if (length == 0 || length > kFrameBytesMax) {
    return fail(Error::Kind::kTooLarge, "a frame of " + std::to_string(length) + " bytes");
  }
  if (buffer_.size() < 4 + length) return false;
  frame.kind = static_cast<FrameKind>(buffer_[4]);
  frame.fields.assign(buffer_, 5, length - 1);
  buffer_.erase(0, 4 + length);
  return true;
}

std::string encode(const StartRequest& request) {
  FieldWriter out;
  out.text(request.id).text(request.name).number(request.attempt).text(request.log_path);
  out.text(request.host_name).text(request.stage);
  write_process(out, request.process);
  out.number(static_cast<std::int64_t>(request.mounts.size()));
  for (const Mount& mount : request.mounts) {
    out.text(mount.source).text(mount.target).number(mount.read_only ? 1 : 0);
  }
  return out.number(request.memory_bytes_max).take();
}

Result<StartRequest> decode_start(std::string_view fields) {
  FieldReader in(fields);
  StartRequest request;
  request.id = in.text();
  request.name = in.text();
  request.attempt = in.number();
  request.log_path = in.text();
  request.host_name = in.text();
  request.stage = in.text();
  request.process = read_process(in);
  for (std::int64_t left = in.number(); left > 0 && in.ok(); --left) {
    Mount mount;
    mount.source = in.text();
    mount.target = in.text();
    mount.read_only = in.number() != 0;
    request.mounts.push_back(std::move(mount));
  }
  request.memory_bytes_max = in.number();
  if (!in.ok() || request.process.arguments.empty()) return nonsense("a start");
  return request;
}

std::string encode(const ExecRequest& request) {
  FieldWriter out;
  out.text(request.id);
  write_process(out, request.process);
  return out.take();
}

Result<ExecRequest> decode_exec(std::string_view fields) {
  FieldReader in(fields);
  ExecRequest request;
  request.id = in.text();
  request.process = read_process(in);
  if (!in.ok() || request.process.arguments.empty()) return nonsense("an exec");
  return request;
}

std::string encode(const std::vector<RunStatus>& runs) {
  FieldWriter out;
  out.number(static_cast<std::int64_t>(runs.size()));
  for (const RunStatus& run : runs) {
    out.text(run.id).text(run.name).number(run.attempt).number(run.running ? 1 : 0);
    out.number(run.started_ns).number(run.finished_ns).number(run.exit_code);
    out.number(run.out_of_memory ? 1 : 0);
  }
  return out.take();
}

Result<std::vector<RunStatus>> decode_runs(std::string_view fields) {
  FieldReader in(fields);
  std::vector<RunStatus> runs;
  for (std::int64_t left = in.number(); left > 0 && in.ok(); --left) {
    RunStatus run;
    run.id = in.text();
    run.name = in.text();
    run.attempt = in.number();
    run.running = in.number() != 0;
    run.started_ns = in.number();
    run.finished_ns = in.number();
    run.exit_code = in.number();
    run.out_of_memory = in.number() != 0;
    runs.push_back(std::move(run));
  }
  if (!in.ok()) return nonsense("a list of runs");
  return runs;
}

FieldWriter& FieldWriter::text(std::string_view value) {
  append_length(out_, value.size());
  out_.append(value);
  return *this;
}

FieldWriter& FieldWriter::number(std::int64_t value) {
  for (int shift = 0; shift < 64; shift += 8) out_.push_back(static_cast<char>(value >> shift));
  return *this;
}

FieldWriter& FieldWriter::texts(const std::vector<std::string>& values) {
  number(static_cast<std::int64_t>(values.size()));
  for (const std::string& value : values) text(value);
  return *this;
}

std::string FieldReader::text() {
  const std::size_t length = rest_.size() < 4 ? 0 : read_length(rest_);
  ok_ = ok_ && rest_.size() >= 4 && rest_.size() - 4 >= length;
  if (!ok_) return {};
  std::string value(rest_.substr(4, length));
  rest_.remove_prefix(4 + length);
  return value;
}

std::int64_t FieldReader::number() {
  ok_ = ok_ && rest_.size() >= 8;
  if (!ok_) return 0;
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < 8; ++i) {
    value |= static_cast<std::uint64_t>(static_cast<unsigned char>(rest_[i])) << (8 * i);
  }
  rest_.remove_prefix(8);
  return static_cast<std::int64_t>(value);
}

std::vector<std::string> FieldReader::texts() {
  std::vector<std::string> values;
  for (std::int64_t left = number(); left > 0 && ok_; --left) values.push_back(text());
  return values;
}

}  // namespace dynamod::shim

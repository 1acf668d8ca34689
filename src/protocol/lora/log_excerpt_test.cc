// Logs of crashed workers, and the line that explains each.
#include "protocol/lora/log_excerpt.h"

#include <gmock/gmock.h>

#include "protocol/lora/worker_text.h"

namespace dynamod::lora {
namespace {

struct LogCase {
  const char* name;
  const char* log;
  const char* excerpt;
};

constexpr LogCase kLogCases[] = {
    {"a wrong flag", "--threads: 999 is too many\nRun with --help for more information.\n",
     "--threads: 999 is too many"},
    {"nothing", "\n \n", ""},
    {"a message written on purpose", "the licence has expired\n", "the licence has expired"},
    {"colours", "\x1b[2m12:00:01\x1b[0m \x1b[1;31mERROR\x1b[0m no route to etcd\x1b[K",
     "12:00:01 ERROR no route to etcd"},
    {"a link and a character set", "\x1b]8;;http://x\x1b\\fatal\x1b]8;;\a \x1b(Bend\x1b",
     "fatal end"},
    {"shutdown lines after the exception",
     "Traceback (most recent call last):\n  File \"a.py\", line 1\n    raise ValueError(x)\n"
     "ValueError: no such model\n\x1b[32m INFO\x1b[0m runtime: shutdown after error\n"
     "[rank0]:[W101] Warning: destroy_process_group() was not called\n",
     "ValueError: no such model"},
    {"the last of chained exceptions", "KeyError: 'a'\nDuring handling\nOSError: gated repo\nbye",
     "OSError: gated repo"},
    {"an exception without a message", "starting\nAssertionError\nbye", "AssertionError"},
    {"vLLM refers to the cause",
     "(EngineCore pid=7) torch.OutOfMemoryError: CUDA out of memory\n"
     "RuntimeError: Engine core initialization failed. See root cause above.",
     "(EngineCore pid=7) torch.OutOfMemoryError: CUDA out of memory"},
    {"the cause was cut off", "a\nRuntimeError: it failed. See root cause above.\nb",
     "RuntimeError: it failed. See root cause above."},
    {"a destructor fails at exit",
     "ImportError: libcuda.so.1\nException ignored in: <function __del__>\n"
     "AttributeError: no attribute x\n",
     "ImportError: libcuda.so.1"},
    {"a Rust panic", "thread 'main' panicked at a.rs:1:2:\nport in use\nnote: run with a backtrace",
     "thread 'main' panicked at a.rs:1:2: port in use"},
    {"an exception that names a log level",
     "RuntimeError: NCCL error (run with NCCL_DEBUG=INFO)\nbye",
     "RuntimeError: NCCL error (run with NCCL_DEBUG=INFO)"},
    {"Pydantic",
     "ValidationError: 1 validation error for ModelConfig\n  Value error, too long\nSee",
     "ValidationError: 1 validation error for ModelConfig Value error, too long"},
    {"argparse", "usage: x [-h]\nx: error: unrecognized arguments: --y\n",
     "x: error: unrecognized arguments: --y"},
    {"a progress bar", "Loading 10%\rLoading 20%\r", "Loading 20% (last log line)"},
    {"control characters", "error \x07\xff", "error \uFFFD\uFFFD"},
};

TEST(LogExcerpt, IsTheLineThatExplainsTheCrash) {
  for (const auto& [name, log, excerpt] : kLogCases) EXPECT_EQ(log_excerpt(log), excerpt) << name;
}

// A worker fails, then the engine's core, then its API server, each with a traceback.
TEST(CauseBefore, IsTheExceptionThatTheEndRefersTo) {
  std::string frames;
  for (int i = 0; i < 200; ++i)
    frames += "(EngineCore pid=7) ERROR 01-02 03:04:05 [core.py:1433]   File \"a.py\", line 1\n";
  const std::string cause =
      "(Worker pid=9) ERROR 01-02 03:04:05 [multiproc_executor.py:948] ValueError: "
      "BertEmbeddingModel does not support LoRA yet.";
  const std::string tail =
      "(APIServer pid=1)     raise RuntimeError(\n(APIServer pid=1) RuntimeError: Engine core "
      "initialization failed. See root cause above. Failed core proc(s): {}\n";
  const std::string rest =
      frames +
      "(EngineCore pid=7) Exception: WorkerProc initialization failed due to "
      "an exception in a background process. See stack trace for root cause.\n" +
      frames + tail;
  EXPECT_EQ(cause_before(tail, "KeyError: handled\n" + cause + "\n" + rest), cause);
  EXPECT_EQ(log_excerpt(cause + "\n...\n" + tail), cause);
  EXPECT_EQ(cause_before(tail, rest), "") << "a core that was killed leaves no exception";
  EXPECT_EQ(cause_before(cause + "\n" + tail, cause + "\n" + tail), "");
  EXPECT_EQ(cause_before("fatal: no disk", cause + "\nfatal: no disk"), "");
}

TEST(LogExcerpt, IsBoundedAndRedacted) {
  EXPECT_LE(log_excerpt(std::string(1 << 20, 'x')).size(), kWorkerTextMax);
  EXPECT_THAT(log_excerpt("OSError: GET https://user:hunter2@host/a failed"),
              ::testing::Not(::testing::HasSubstr("hunter2")));
}

}  // namespace
}  // namespace dynamod::lora

// What a container's `command`, `args` and `env` say about the engine that it starts. Pure. It
// reports what it cannot read instead of guessing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/document/json.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/shell_words.h"

namespace dynamod::engines {

enum class Launcher : std::uint8_t {
  kUnnamed,  // the image's entrypoint, or a program of the user's
  kServe,    // vllm serve, sglang serve
  kModule,   // python -m vllm.entrypoints..., python -m sglang.launch_server
  kDynamo,   // python -m dynamo.vllm, python -m dynamo.sglang
};

enum class CommandForm : std::uint8_t {
  kDirect,  // the engine receives the container's arguments
  kShell,   // it is started in the text of `sh -c`
  kScript,  // it is started by a script that the container's specification does not show
};

// The engine's call in a shell's text.
struct ShellCall {
  std::size_t element = 0;  // the text's index into `command` followed by `args`
  ShellCommand command = {};
};

struct CommandLine {
  EngineKind engine = EngineKind::kVllm;  // kVllm or kSglang, also inside a Dynamo worker
  Launcher launcher = Launcher::kUnnamed;
  CommandForm form = CommandForm::kDirect;
  // In the direct form, positions are indexes into `command` followed by `args`. In a shell's text
  // they count the words of the call.
  Options options = {};
  std::optional<std::size_t> program = {};  // its position; empty for the image's entrypoint
  std::optional<ShellCall> shell = {};      // empty unless the call has a place for more flags
  Variables variables = {};                 // They include the assignments in a shell's text.
  // The version comes from the tag of the engine's official image. A tag such as `latest` counts as
  // the newest known version, and is not pinned.
  std::optional<EngineVersion> version = {};
  bool is_version_pinned = false;
  bool has_own_image = false;  // The image is the engine's official one, whatever its tag.

  // Whether an option that is not given has its default.
  [[nodiscard]] bool is_complete() const {
    return form != CommandForm::kScript && options.is_complete();
  }

  // True only if it is certain that LoRA is on and a batch can use only one adapter.
  [[nodiscard]] bool has_one_batch_slot() const;
};

// `assumed` is the engine whose options are read if the command names none. Any container is
// accepted, in time linear in its size.
[[nodiscard]] CommandLine read_command_line(const json::object& container, EngineKind assumed);

}  // namespace dynamod::engines

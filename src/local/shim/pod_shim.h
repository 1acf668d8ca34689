// `dynamod pod-shim FOLDER`: the supervisor of one pod's processes. It holds their pipes, writes
// their logs and keeps their exit codes, so that `dynamod` itself may be killed and started again
// without any of them noticing. It is found by FOLDER/shim.sock and ends when told to (kEnd).
// Without a client it also ends once its containers have, or when FOLDER is deleted.
//
// It uses no event loop, no thread and no library but the C++ runtime: it is a small process beside
// each pod. Its program starts it before anything else runs.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::shim {

inline constexpr std::string_view kPodShimCommand = "pod-shim";
inline constexpr std::string_view kShimSocket = "shim.sock";  // in the pod's folder
// Written there when the supervisor ends: its runs, in the encoding of kRuns.
inline constexpr std::string_view kShimLastRuns = "shim.runs";

// With FOLDER: returns when the supervisor answers at its socket, which goes on in a process of its
// own; 1 and a sentence on standard error when it cannot. With "--check FOLDER" (an empty one): 0
// if containers can have their own view of the file system, else 1 and why not.
[[nodiscard]] int run_pod_shim(int argc, char** argv);

// Whether the program was called as `... pod-shim ...`.
[[nodiscard]] bool is_pod_shim(int argc, char** argv);

}  // namespace dynamod::shim

// What the user asks of `dynamod serve`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "gateway/publishing/sources.h"
#include "kinds/model/folder.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

inline constexpr std::uint16_t kUsualServePort = 8000;

struct ServeOptions {
  std::string base;
  std::vector<std::string> adapters;
  std::vector<std::string> engine_flags;
  std::string engine = "vllm";
  std::string engine_url;
  int workers = 1;
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;  // 0 until one is chosen
  std::string api_keys_file;
  bool allows_anonymous = false;
  gateway::PublishOptions publish;
  std::vector<kinds::Folder> folders;
  std::string idle_after;
  bool watch = false;
  bool fresh = false;
  bool dry_run = false;
  std::string output;  // A dry run prints this format: "", "yaml" or "json".
  UpOptions up;
};

}  // namespace dynamod::cli

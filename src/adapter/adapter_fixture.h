// Small adapters on disk, for tests.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/cache/disk.h"

namespace dynamod::adapter {

class TemporaryFolder {
 public:
  TemporaryFolder() {
    std::string pattern = (std::filesystem::temp_directory_path() / "dynamod-XXXXXX").string();
    path_ = ::mkdtemp(pattern.data());
  }

  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  ~TemporaryFolder() { (void)remove_tree(path_); }

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_;
};

inline void write_text(const std::string& path, std::string_view text) {
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream(path, std::ios::binary | std::ios::trunc) << text;
}

struct TestTensor {
  std::string name;
  std::vector<std::uint64_t> shape;
};

inline std::string safetensors(const std::vector<TestTensor>& tensors, char content = '\1') {
  std::string header = "{";
  std::uint64_t end = 0;
  for (const TestTensor& tensor : tensors) {
    std::uint64_t size = 4;
    for (const std::uint64_t dimension : tensor.shape) size *= dimension;
    header += fmt::format(R"({}"{}":{{"dtype":"F32","shape":[{}],"data_offsets":[{},{}]}})",
                          end == 0 ? "" : ",", tensor.name, fmt::join(tensor.shape, ","), end,
                          end + size);
    end += size;
  }
  header += '}';
  std::string file;
  for (unsigned i = 0; i < 8; ++i) file += static_cast<char>(header.size() >> (8 * i) & 0xFF);
  return file + header + std::string(end, content);
}

struct TestAdapter {
  unsigned rank = 2;
  char content = '\1';     // other content, other weights
  std::string extra = {};  // further fields of adapter_config.json: `,"use_dora":true`
};

// One layer, one module (q_proj, 8 by 8).
inline void write_adapter(const std::string& folder, const TestAdapter& adapter = {}) {
  const std::uint64_t rank = adapter.rank;
  const std::string module = "base_model.model.model.layers.0.self_attn.q_proj.";
  write_text(
      folder + "/adapter_config.json",
      fmt::format(R"({{"peft_type":"LORA","r":{},"lora_alpha":4,"target_modules":["q_proj"]{}}})",
                  rank, adapter.extra));
  write_text(
      folder + "/adapter_model.safetensors",
      safetensors({{module + "lora_A.weight", {rank, 8}}, {module + "lora_B.weight", {8, rank}}},
                  adapter.content));
}

// A file of a tar, in the oldest of its forms.
inline std::string tar_entry(const std::string& name, const std::string& data) {
  std::string head(512, '\0');
  head.replace(0, name.size(), name);
  head.replace(100, 7, "0000644");
  head.replace(124, 11, fmt::format("{:011o}", data.size()));
  head.replace(136, 11, "00000000000");
  head.replace(148, 8, "        ");
  head[156] = '0';
  unsigned sum = 0;
  for (const char c : head) sum += static_cast<unsigned char>(c);
  head.replace(148, 7, fmt::format("{:06o}", sum) + '\0');
  return head + data + std::string((512 - data.size() % 512) % 512, '\0');
}

}  // namespace dynamod::adapter

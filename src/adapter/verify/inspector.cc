#include "adapter/verify/inspector.h"

#include <algorithm>

#include <fmt/format.h>

#include "adapter/cache/disk.h"
#include "adapter/verify/base_match.h"
#include "adapter/verify/findings.h"
#include "adapter/verify/inspect.h"
#include "adapter/verify/python_json.h"
#include "adapter/verify/template_files.h"
#include "adapter/verify/weight_scan.h"
#include "base/memory/allocator.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kScanPieceBytes = std::size_t{256} << 10;  // stays in the CPU's cache
constexpr std::size_t kScansBytesMax = std::size_t{8} << 20;     // about 10,000 adapters
constexpr std::size_t kScanEntryBytes = 200;                     // the key and the map's node

// A file of the adapter, on disk or in memory.
class AdapterFile {
 public:
  static Result<AdapterFile> open(const std::string& directory, std::string_view name,
                                  const KnownFiles& known) {
    AdapterFile file;
    if (const auto found = known.find(name); found != known.end()) {
      file.bytes_ = found->second;
      file.size_ = file.bytes_.size();
      return file;
    }
    TRY(file.disk_, DiskFile::open(fmt::format("{}/{}", directory, name)));
    TRY(file.size_, file.disk_->size());
    return file;
  }

  [[nodiscard]] std::uint64_t size() const { return size_; }

  // Shorter at the end of the file. The view is valid until the next call.
  Result<std::string_view> read(std::uint64_t offset, std::uint64_t size_bytes) {
    if (!disk_) return bytes_.substr(offset, size_bytes);
    size_bytes = std::min(size_bytes, size_ - offset);
    if (buffer_.size() < size_bytes) buffer_.resize(size_bytes);
    TRY(const std::size_t count, disk_->read_into(offset, {buffer_.data(), size_bytes}));
    return std::string_view(buffer_.data(), count);
  }

 private:
  std::optional<DiskFile> disk_;
  std::string_view bytes_;
  std::uint64_t size_ = 0;
  std::string buffer_;
};

// Errors of the parsers quote the file.
std::unexpected<Error> error_in_file(Error error, std::string_view name,
                                     std::string_view if_absent) {
  if (error.kind == Error::Kind::kNotFound) {
    return fail(Error::Kind::kInvalid, fmt::format("{} is missing there{}", name, if_absent));
  }
  error.message = lora::worker_text(error.message);
  return std::unexpected(std::move(error).within(name));
}

Result<std::string> read_json_text(const std::string& directory, std::string_view name,
                                   const KnownFiles& known) {
  if (const auto found = known.find(name); found != known.end()) return std::string(found->second);
  return read_small(fmt::format("{}/{}", directory, name), kConfigSizeMax);
}

Result<AdapterConfig> read_adapter_config(const std::string& directory, const KnownFiles& known) {
  TRY(const std::string text, read_json_text(directory, kAdapterConfigFile, known));
  return parse_adapter_config(text);
}

Result<> scan_tensor(AdapterFile& file, std::uint64_t data_start, Tensor& tensor) {
  tensor.values = Values::kZero;
  for (std::uint64_t done = 0; done < tensor.size_bytes; done += kScanPieceBytes) {
    const std::uint64_t size = std::min<std::uint64_t>(kScanPieceBytes, tensor.size_bytes - done);
    TRY(const std::string_view piece, file.read(data_start + tensor.offset + done, size));
    tensor.values = scan_values(tensor.dtype, piece, tensor.values);
  }
  return {};
}

// SGLang refuses tokens beyond the base model's vocabulary, even without weights for them.
void check_added_tokens(std::string_view text, const BaseModel& base, Findings& findings) {
  const auto tokens = parse_python_object(text, kConfigSizeMax);
  if (!tokens || base.vocabulary == 0) return;
  for (const auto& token : *tokens) {
    const std::int64_t* id = token.value().if_int64();
    if (id == nullptr || std::cmp_less(*id, base.vocabulary)) continue;
    return findings.refuse_by_default(
        fmt::format("added_tokens.json adds \"{}\" to the vocabulary, which SGLang refuses: train "
                    "it without new tokens",
                    excerpt(token.key())));
  }
}

void refuse_new_embeddings(Findings& findings) {
  findings.refuse_unsupported(fmt::format(
      "it adds to the vocabulary ({}), which no engine serves: train it without new tokens",
      kNewEmbeddingsFile));
}

Result<std::vector<Tensor>> tensors_in(const AdapterOutline& outline) {
  const std::string_view start = outline.weights_start;
  TRY(const std::uint64_t header_size,
      safetensors_header_size(start.substr(0, kSafetensorsPrefix), outline.weights_size));
  return parse_safetensors_header(start.substr(kSafetensorsPrefix, header_size),
                                  outline.weights_size - kSafetensorsPrefix - header_size);
}

Result<std::uint64_t> read_header_size(AdapterFile& file) {
  TRY(const std::string_view prefix, file.read(0, kSafetensorsPrefix));
  return safetensors_header_size(prefix, file.size());
}

// Searches the header in overlapping pieces, because parsing a large one takes much memory.
Result<bool> names_fused_experts(const std::string& directory) {
  constexpr std::string_view kDown = ".experts.lora_";
  constexpr std::string_view kGateUp = ".experts.base_layer.lora_";
  TRY(AdapterFile file, AdapterFile::open(directory, kWeightsFile, {}));
  TRY(const std::uint64_t size, read_header_size(file));
  for (std::uint64_t done = 0; done < size; done += kScanPieceBytes) {
    const std::uint64_t count = std::min(kScanPieceBytes + kGateUp.size(), size - done);
    TRY(const std::string_view piece, file.read(kSafetensorsPrefix + done, count));
    if (piece.contains(kDown) || piece.contains(kGateUp)) return true;
  }
  return false;
}

bool has_large_header(const std::string& directory, const KnownFiles& known) {
  auto file = AdapterFile::open(directory, kWeightsFile, known);
  return file && read_header_size(*file).value_or(0) > kLargeHeaderBytes;
}

}  // namespace

bool has_fused_experts(const std::string& directory) {
  return names_fused_experts(directory).value_or(false);
}

Expected Inspector::expected() {
  const std::scoped_lock lock(mutex_);
  return expected_;
}

Result<AdapterReport> Inspector::inspect_outline(const AdapterOutline& outline) {
  auto config = parse_adapter_config(outline.config);
  if (!config) return error_in_file(config.error(), kAdapterConfigFile, "");
  const auto tensors = tensors_in(outline);
  if (!tensors) return error_in_file(tensors.error(), kWeightsFile, "");
  const Expected expected = this->expected();
  AdapterReport report = judge_adapter(*std::move(config), *tensors, expected);
  Findings findings(report, expected.engine);
  if (outline.has_new_embeddings) refuse_new_embeddings(findings);
  if (expected.engine.loader == Loader::kSglang && expected.base)
    check_added_tokens(outline.added_tokens, *expected.base, findings);
  return report;
}

bool Inspector::compares_templates() {
  const std::scoped_lock lock(mutex_);
  return served_template(expected_) != nullptr;
}

void Inspector::compare_template(AdapterReport& report) {
  if (report.chat_template) check_chat_template(expected(), report);
}

void Inspector::set_base(std::optional<BaseModel> base) {
  const std::scoped_lock lock(mutex_);
  expected_.base = std::move(base);
}

void Inspector::set_engine_version(engines::EngineVersion version) {
  const std::scoped_lock lock(mutex_);
  expected_.engine.version = version;
}

Result<AdapterReport> Inspector::inspect(const std::string& directory,
                                         const std::string& weights_sha256,
                                         const KnownFiles& known) {
  if (!has_large_header(directory, known)) return read_and_judge(directory, weights_sha256, known);
  const std::scoped_lock lock(large_header_mutex_);
  Result<AdapterReport> report = read_and_judge(directory, weights_sha256, known);
  return_free_memory();  // otherwise each thread's arena keeps what its largest check took
  return report;
}

Result<AdapterReport> Inspector::read_and_judge(const std::string& directory,
                                                const std::string& weights_sha256,
                                                const KnownFiles& known) {
  auto config = read_adapter_config(directory, known);
  if (!config) {
    return error_in_file(config.error(), kAdapterConfigFile, ": it is no adapter in PEFT's format");
  }
  const auto tensors = read_tensors(directory, weights_sha256, known);
  if (!tensors) return error_in_file(tensors.error(), kWeightsFile, "");
  const Expected expected = this->expected();
  AdapterReport report = judge_adapter(*std::move(config), *tensors, expected);
  Findings findings(report, expected.engine);
  if (AdapterFile::open(directory, kNewEmbeddingsFile, known)) refuse_new_embeddings(findings);
  if (expected.engine.loader == Loader::kSglang && expected.base) {
    const auto text = read_json_text(directory, kAddedTokensFile, known);
    if (text) check_added_tokens(*text, *expected.base, findings);
  }
  if (served_template(expected) != nullptr) {
    const auto text = read_json_text(directory, kTokenizerConfigFile, known);
    if (text) report.chat_template = template_in_file(kTokenizerConfigFile, *text);
  }
  return report;
}

Result<std::vector<Tensor>> Inspector::read_tensors(const std::string& directory,
                                                    const std::string& sha256,
                                                    const KnownFiles& known) {
  TRY(AdapterFile file, AdapterFile::open(directory, kWeightsFile, known));
  TRY(const std::uint64_t header_size, read_header_size(file));
  TRY(const std::string_view header, file.read(kSafetensorsPrefix, header_size));
  const std::uint64_t data_start = kSafetensorsPrefix + header_size;
  TRY(std::vector<Tensor> tensors, parse_safetensors_header(header, file.size() - data_start));
  if (recall(sha256, tensors)) return tensors;
  for (Tensor& tensor : tensors) CHECK_OK(scan_tensor(file, data_start, tensor));
  remember(sha256, tensors);
  return tensors;
}

bool Inspector::recall(const std::string& sha256, std::vector<Tensor>& tensors) {
  const std::scoped_lock lock(mutex_);
  const auto found = scans_.find(sha256);
  if (found == scans_.end() || found->second.size() != tensors.size()) return false;
  for (std::size_t i = 0; i < tensors.size(); ++i) tensors[i].values = found->second[i];
  return true;
}

void Inspector::remember(const std::string& sha256, const std::vector<Tensor>& tensors) {
  if (sha256.empty()) return;
  std::vector<Values> values(tensors.size());
  std::ranges::transform(tensors, values.begin(), &Tensor::values);
  const std::scoped_lock lock(mutex_);
  if (scans_bytes_ > kScansBytesMax) {
    scans_.clear();
    scans_bytes_ = 0;
  }
  scans_bytes_ += kScanEntryBytes + values.size();
  scans_[sha256] = std::move(values);
}

}  // namespace dynamod::adapter

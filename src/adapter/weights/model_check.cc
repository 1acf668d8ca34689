#include "adapter/weights/model_check.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/python_json.h"
#include "adapter/verify/safetensors.h"
#include "adapter/weights/file_choice.h"
#include "base/document/json_fields.h"
#include "base/task_scope.h"
#include "base/text/number.h"

namespace dynamod::adapter {
namespace {

constexpr std::size_t kHeadersAtOnce = 8;
// These bound the memory. What lies beyond them is not checked.
constexpr std::uint64_t kCheckedBytesMax = std::uint64_t{8} << 20;
constexpr std::size_t kCheckedModulesMax = 4'000'000;
constexpr std::string_view kPointerStart = "version https://git-lfs";
constexpr ByteRange kPointerSizes{120, 150};

// Other architectures may share layers, or project their embeddings.
constexpr auto kPlainDecoders = std::to_array<std::string_view>(
    {"llama", "mistral", "mixtral", "qwen2", "qwen2_moe", "qwen3", "qwen3_moe", "gemma", "gemma2",
     "gemma3_text", "phi3", "gpt_oss", "glm4_moe", "deepseek_v3"});

// A source without ranges sends the whole file, which is cut off here.
class PieceSink final : public RangeSink {
 public:
  PieceSink(std::uint64_t wanted, std::uint64_t sent, std::uint64_t offset = 0)
      : wanted_(wanted), sent_(sent), offset_(offset) {}

  [[nodiscard]] ByteRange missing() const override {
    return {offset_ + text.size(), offset_ + sent_};
  }

  Result<> take(std::string_view bytes) override {
    text += bytes.substr(0, wanted_ - text.size());
    if (text.size() < wanted_ || wanted_ == sent_) return {};
    return fail(Error::Kind::kInvalid, "the rest is not needed");
  }

  void start_over() override { text.clear(); }

  std::string text;

 private:
  std::uint64_t wanted_;
  std::uint64_t sent_;
  std::uint64_t offset_;
};

Async<std::string> read_start(RemoteFile remote, std::uint64_t bytes) {
  bytes = std::min(bytes, remote.file.size);
  PieceSink sink(bytes, remote.has_ranges() ? bytes : remote.file.size);
  const Result<> read = co_await read_range(&remote, &sink);
  if (!read && sink.text.size() < bytes) co_return std::unexpected(read.error());
  co_return std::move(sink.text);
}

std::unexpected<Error> bad_model_file(const std::string& name, std::string_view cause) {
  return fail(Error::Kind::kInvalid, fmt::format("{}: {}; upload it again", name, cause));
}

class ModelCheck {
 public:
  ModelCheck(RemoteFile remote, ModelChoice choice)
      : remote_(std::move(remote)), choice_(std::move(choice)) {}

  Async<> run(bool is_served) {
    auto read = [this](std::size_t i) { return check_file(choice_.files[i]); };
    CO_CHECK(co_await for_each_index(choice_.files.size(), kHeadersAtOnce, std::move(read)));
    if (!has_all_headers_) co_return Result<>();
    CO_CHECK(compare_with_index());
    co_return is_served ? compare_with_config() : Result<>();
  }

 private:
  Async<> check_file(SourceFile file) {
    RemoteFile remote = remote_;
    remote.file = file;
    if (file.name.ends_with(".safetensors")) co_return co_await check_header(std::move(remote));
    const bool is_config =
        file.name == kModelConfigFile ||
        (file.name == kMistralConfigFile && !has_file(choice_.files, kModelConfigFile));
    const bool may_be_pointer = file.size >= kPointerSizes.begin && file.size < kPointerSizes.end;
    if (file.size == 0 && (file.name == "tokenizer.json" || file.name == "tokenizer.model"))
      co_return bad_model_file(file.name, "it is empty");
    if (file.name == "tokenizer.json" && !may_be_pointer && remote.has_ranges())
      co_return co_await check_ends(std::move(remote));
    if ((!is_config && !may_be_pointer) || file.size > kCheckedBytesMax) co_return Result<>();
    CO_TRY(const std::string text, co_await read_start(std::move(remote), file.size));
    if (text.starts_with(kPointerStart))
      co_return bad_model_file(file.name, "it is a pointer of Git LFS: run `git lfs pull`");
    if (!is_config) co_return Result<>();
    Result<json::object> config = parse_python_object(text, kCheckedBytesMax);
    if (!config) co_return bad_model_file(file.name, "it is not a complete JSON object");
    config_ = *std::move(config);
    co_return Result<>();
  }

  // The file is too large to be parsed here.
  static Async<> check_ends(RemoteFile remote) {
    constexpr std::uint64_t kEndBytes = 64;
    const std::uint64_t bytes = std::min(kEndBytes, remote.file.size);
    PieceSink end(bytes, bytes, remote.file.size - bytes);
    CO_CHECK(co_await read_range(&remote, &end));
    const std::size_t last = end.text.find_last_not_of(" \t\r\n");
    if (last == std::string::npos || end.text[last] == '}') co_return Result<>();
    CO_TRY(const std::string start, co_await read_start(remote, 1));
    if (start == "{") co_return bad_model_file(remote.file.name, "the file was cut");
    co_return Result<>();
  }

  Async<> check_header(RemoteFile remote) {
    const SourceFile& file = remote.file;
    CO_TRY(const std::string prefix, co_await read_start(remote, kSafetensorsPrefix));
    const Result<std::uint64_t> size = safetensors_header_size(prefix, file.size);
    if (!size) co_return bad_model_file(file.name, size.error().message);
    has_all_headers_ &= *size <= kCheckedBytesMax && modules_.size() <= kCheckedModulesMax;
    if (*size > kCheckedBytesMax) co_return Result<>();
    CO_TRY(const std::string start, co_await read_start(remote, kSafetensorsPrefix + *size));
    const auto tensors =
        parse_safetensors_header(std::string_view(start).substr(kSafetensorsPrefix),
                                 file.size - start.size(), kTensorsMax, Dtypes::kAny);
    if (!tensors) co_return bad_model_file(file.name, tensors.error().message);
    const bool is_main =
        choice_.index->empty() ? !file.name.contains('/') : choice_.index->contains(file.name);
    if (is_main && has_all_headers_) {
      for (const Tensor& tensor : *tensors) note(tensor);
    }
    co_return Result<>();
  }

  void note(const Tensor& tensor) {
    constexpr std::string_view kLayers = "model.layers.";
    const std::size_t key = module_key(tensor.name);
    if (modules_.empty() || modules_.back() != key) modules_.push_back(key);
    if (tensor.name == "model.embed_tokens.weight" && tensor.shape.size() == 2 &&
        tensor.dtype.contains('F'))
      width_ = static_cast<std::int64_t>(tensor.shape[1]);
    if (!tensor.name.starts_with(kLayers)) return;
    const std::string_view rest = std::string_view(tensor.name).substr(kLayers.size());
    if (const auto layer = parse_number<std::uint16_t>(rest.substr(0, rest.find('.'))))
      layers_.insert(*layer);
  }

  // An engine reads every shard, so it does not matter which of them has a tensor.
  [[nodiscard]] Result<> compare_with_index() {
    std::ranges::sort(modules_);
    const auto is_stored = [this](std::size_t key) {
      return std::ranges::binary_search(modules_, key);
    };
    for (const auto& [shard, keys] : *choice_.index) {
      if (!std::ranges::all_of(keys, is_stored))
        return bad_model_file(
            shard,
            "it lacks tensors that the index lists for it, so the two are from different saves");
    }
    return {};
  }

  [[nodiscard]] Result<> compare_with_config() const {
    if (width_ == 0 || std::ranges::count(kPlainDecoders, text_in(config_, "model_type")) == 0)
      return {};
    const auto differs = [](std::string_view field, std::int64_t stated, std::int64_t found) {
      return fail(Error::Kind::kInvalid,
                  fmt::format("config.json has {} {}, and the weights have {}: upload the config "
                              "and all weights of one model",
                              field, stated, found));
    };
    if (const auto width = integer_in(config_, "hidden_size", width_); width != width_)
      return differs("hidden_size", width, width_);
    // Further layers may predict several tokens at once.
    const std::int64_t layers = integer_in(config_, "num_hidden_layers");
    if (!layers_.empty() && layers > std::ssize(layers_))
      return differs("num_hidden_layers", layers, std::ssize(layers_));
    return {};
  }

  RemoteFile remote_;
  ModelChoice choice_;
  json::object config_;
  std::vector<std::size_t> modules_;
  std::set<std::uint16_t> layers_;
  std::int64_t width_ = 0;
  bool has_all_headers_ = true;
};

}  // namespace

Async<> check_model(RemoteFile remote, ModelChoice choice, bool is_served) {
  // A longer wait is returned as an error, so that the status names it.
  remote.retry_after_max = std::chrono::seconds(10);
  ModelCheck check(std::move(remote), std::move(choice));
  co_return co_await check.run(is_served);
}

}  // namespace dynamod::adapter

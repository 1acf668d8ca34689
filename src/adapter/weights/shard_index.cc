#include "adapter/weights/shard_index.h"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

#include <boost/json/basic_parser_impl.hpp>
#include <fmt/format.h>

#include "adapter/sources/server_text.h"
#include "adapter/weights/file_choice.h"
#include "protocol/weights/orders.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kIndexModulesMax = 2'000'000;

std::unexpected<Error> bad_index(const std::string& problem) {
  return fail(Error::Kind::kInvalid,
              (problem.empty() ? "is not valid JSON" : problem) + ": save the model again");
}

// A handler of boost::json::basic_parser, which dictates its names.
// NOLINTBEGIN(readability-identifier-naming)
struct ShardCollector {
  using Code = boost::system::error_code;
  using Text = boost::json::string_view;

  static constexpr std::size_t max_object_size = std::numeric_limits<std::size_t>::max();
  static constexpr std::size_t max_array_size = max_object_size;
  static constexpr std::size_t max_key_size = 4096;
  static constexpr std::size_t max_string_size = 65536;

  ShardIndex shards = {};
  std::string tensor = {};
  std::size_t modules = 0;
  std::string problem = {};
  std::string text = {};  // the parts of a key or a string
  int depth = 0;
  bool is_in_map = false;

  bool refuse(std::string why, Code& code) {
    problem = std::move(why);
    code = boost::json::error::syntax;
    return false;
  }

  bool on_other(Code& code) {
    return !is_in_map || refuse("has a weight_map that does not map names to files", code);
  }

  bool on_key(Text last, std::size_t /*size*/, Code& /*code*/) {
    tensor = std::exchange(text, {}).append(last);
    if (depth == 1) is_in_map = tensor == "weight_map";
    return true;
  }

  bool on_string(Text last, std::size_t /*size*/, Code& code) {
    const std::string name = std::exchange(text, {}).append(last);
    if (!is_in_map || depth != 2) return on_other(code);
    if (!shards.contains(name) && (!is_model_file_name(name) || !name.ends_with(".safetensors"))) {
      return refuse(
          fmt::format("names \"{}\", which is no .safetensors file inside the model's directory",
                      server_text(name)),
          code);
    }
    std::vector<std::size_t>& keys = shards[name];
    // Tied and computed tensors are often listed without being stored.
    const bool is_optional = tensor.contains("lm_head") || tensor.contains("coder.embed_tokens") ||
                             tensor.contains("rotary_emb") || tensor.ends_with("_scale");
    const std::size_t key = module_key(tensor);
    if (!is_optional && (keys.empty() || keys.back() != key) && ++modules <= kIndexModulesMax)
      keys.push_back(key);
    return shards.size() <= weights::kFilesMax ||
           refuse(fmt::format("names more than {} shards", weights::kFilesMax), code);
  }

  bool on_string_part(Text part, std::size_t /*size*/, Code& /*code*/) {
    text += part;
    return true;
  }

  bool on_key_part(Text part, std::size_t size, Code& code) {
    return on_string_part(part, size, code);
  }

  bool on_object_begin(Code& code) { return ++depth <= 2 || on_other(code); }

  bool on_object_end(std::size_t /*size*/, Code& /*code*/) { return --depth >= 0; }

  bool on_array_begin(Code& code) { return ++depth > 0 && on_other(code); }

  bool on_array_end(std::size_t size, Code& code) { return on_object_end(size, code); }

  bool on_int64(std::int64_t /*value*/, Text /*text*/, Code& code) { return on_other(code); }

  bool on_uint64(std::uint64_t /*value*/, Text /*text*/, Code& code) { return on_other(code); }

  bool on_double(double /*value*/, Text /*text*/, Code& code) { return on_other(code); }

  bool on_bool(bool /*value*/, Code& code) { return on_other(code); }

  bool on_null(Code& code) { return on_other(code); }

  static bool on_document_begin(Code& /*code*/) { return true; }

  static bool on_document_end(Code& /*code*/) { return true; }

  static bool on_number_part(Text /*text*/, Code& /*code*/) { return true; }

  static bool on_comment_part(Text /*text*/, Code& /*code*/) { return true; }

  static bool on_comment(Text /*text*/, Code& /*code*/) { return true; }
};

// NOLINTEND(readability-identifier-naming)

}  // namespace

std::size_t module_key(std::string_view tensor) {
  const std::size_t dot = tensor.rfind('.');
  const bool is_numbered =
      tensor.find_first_not_of("0123456789", dot + 1) == std::string_view::npos;
  // A bias is never renamed, and must not stand in for its module's weight.
  const bool is_whole = is_numbered || tensor.ends_with(".bias");
  return std::hash<std::string_view>()(is_whole ? tensor : tensor.substr(0, dot));
}

struct IndexReader::Parser : boost::json::basic_parser<ShardCollector> {
  Parser() : basic_parser(boost::json::parse_options{}) {}
};

IndexReader::IndexReader() : parser_(std::make_unique<Parser>()) {}

IndexReader::~IndexReader() = default;

Result<> IndexReader::add(std::string_view piece) {
  boost::system::error_code code;
  if (!parser_->done())
    piece.remove_prefix(parser_->write_some(true, piece.data(), piece.size(), code));
  if (code || piece.find_first_not_of(" \t\r\n") != std::string_view::npos)
    return bad_index(parser_->handler().problem);
  return {};
}

Result<ShardIndex> IndexReader::finish() {
  if (!parser_->done()) return bad_index(parser_->handler().problem);
  if (parser_->handler().shards.empty()) return bad_index("names no shard in its weight_map");
  return std::move(parser_->handler().shards);
}

}  // namespace dynamod::adapter

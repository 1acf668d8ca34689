// An index has a line for each tensor, up to 300,000, so it is read as events and not as a
// document.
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

// A handler of boost::json::basic_parser, which dictates its names.
// NOLINTBEGIN(readability-identifier-naming)
struct ShardCollector {
  using Code = boost::system::error_code;
  using Text = boost::json::string_view;

  static constexpr std::size_t max_object_size = std::numeric_limits<std::size_t>::max();
  static constexpr std::size_t max_array_size = max_object_size;
  static constexpr std::size_t max_key_size = 4096;
  static constexpr std::size_t max_string_size = 65536;

  std::set<std::string> shards = {};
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
    if (depth == 1) is_in_map = text.append(last) == "weight_map";
    text.clear();
    return true;
  }

  bool on_string(Text last, std::size_t /*size*/, Code& code) {
    std::string name = std::exchange(text, {}).append(last);
    if (!is_in_map || depth != 2) return on_other(code);
    if (shards.contains(name)) return true;
    if (!is_model_file_name(name) || !name.ends_with(".safetensors")) {
      return refuse(
          fmt::format("names \"{}\", which is no .safetensors file inside the model's directory",
                      server_text(name)),
          code);
    }
    shards.insert(std::move(name));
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

Result<std::set<std::string>> parse_index(std::string_view text) {
  boost::json::basic_parser<ShardCollector> parser(boost::json::parse_options{});
  boost::system::error_code code;
  const std::size_t used = parser.write_some(false, text.data(), text.size(), code);
  ShardCollector& found = parser.handler();
  if (found.problem.empty() && (code || used < text.size())) found.problem = "is not valid JSON";
  if (found.problem.empty() && found.shards.empty())
    found.problem = "names no shard in its weight_map";
  if (found.problem.empty()) return std::move(found.shards);
  return fail(Error::Kind::kInvalid, found.problem + ": save the model again");
}

}  // namespace dynamod::adapter

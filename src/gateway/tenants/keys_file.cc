// A released gateway takes each line without a space for a key, and refuses a file that has any
// other. So a file is YAML only if it has such a line, or begins like JSON of that form.
#include "gateway/tenants/keys_file.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <initializer_list>
#include <iterator>
#include <map>
#include <ranges>
#include <unordered_map>
#include <utility>

#include <boost/algorithm/hex.hpp>
#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/manifest_text.h"
#include "base/document/yaml_tree.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "protocol/inference/request_body.h"
#include "protocol/lora/source_prefix.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::gateway {

namespace {

constexpr std::size_t kTenantNameBytesMax = 63;
constexpr std::size_t kKeyBytesMax = 4096;
constexpr std::size_t kSelectorBytesMax = 1024;
constexpr std::size_t kOddLinesMax = 5;  // The lines of one file share their mistake.
constexpr std::size_t kKeysFileDepthMax = 8;
// Together they bound the mappings that one tenant can make the reader visit.
constexpr std::size_t kMergedMax = 4;
constexpr std::size_t kMergeDepthMax = 3;
constexpr std::string_view kYamlPunctuation = "[]{},\"'";

std::unexpected<Error> bad_line(int line, std::string_view problem) {
  return fail(Error::Kind::kInvalid, fmt::format("line {}: {}", line, problem));
}

bool is_key_text(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// Returns the digest that the text states in place of a key, if it is well-formed.
std::optional<std::string> stored_digest(std::string_view text) {
  if (!text.starts_with(kKeyDigestPrefix)) return std::nullopt;
  text.remove_prefix(kKeyDigestPrefix.size());
  if (text.size() != 64 || text.find_first_not_of("0123456789abcdefABCDEF") != std::string::npos)
    return std::nullopt;
  return boost::algorithm::unhex(std::string(text));
}

std::vector<std::string_view> pieces_of(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> pieces;
  return boost::algorithm::split(pieces, text, boost::algorithm::is_any_of(separators),
                                 boost::algorithm::token_compress_on);
}

// Returns where a comment starts after punctuation within a word, or the word's size. YAML needs a
// space before a comment, but its author may not know that. A key in quotes may have such text.
std::size_t comment_start_in(std::string_view word) {
  for (std::size_t at = 0; at < word.size(); ++at) {
    if (at > 0 && !kYamlPunctuation.contains(word[at - 1]) && word[at - 1] != ':') continue;
    if (word[at] == '#') return at;
    if (word[at] != '"' && word[at] != '\'') continue;
    if (const std::size_t end = word.find(word[at], at + 1); end != std::string_view::npos)
      at = end;
  }
  return word.size();
}

// What is left of the YAML form if it is cut short or written as compact JSON.
bool starts_like_yaml(std::string_view line) {
  for (const std::string_view name : {"version", "keys", "tenants"}) {
    if (line == fmt::format("{}:", name) || line.starts_with(fmt::format("{{\"{}\"", name)))
      return true;
  }
  return false;
}

// Returns how a line looks if it was probably not meant as one key, or else "". Base64 ends with
// "=", and may begin with capitals.
std::string_view odd_key_form(std::string_view line) {
  const std::size_t equals = line.find('=');
  const auto is_name_part = [](char c) { return is_alphanumeric(c) || c == '_'; };
  if (equals != 0 && line.find_first_not_of('=', equals) != std::string_view::npos &&
      std::ranges::all_of(line.substr(0, equals), is_name_part))
    return "looks like NAME=KEY, and the name is part of the key: remove it";
  if (line.contains(',')) return "has a comma, and is one key: write one key on each line";
  if (line.size() > 1 && line.front() == line.back() && (line.back() == '"' || line.back() == '\''))
    return "is in quotes, which are part of the key: remove them";
  return "";
}

struct Lines {
  std::vector<KeyEntry> keys = {};
  std::vector<std::string> warnings = {};
  int first_other = 0;  // the first line that is no key
  bool has_mapping = false;
};

Lines read_lines(std::string_view text) {
  Lines lines;
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    if (is_key_text(line) && !(line.contains(':') && starts_like_yaml(line))) {
      lines.keys.push_back({sha256(line), number});
      const std::string_view form = odd_key_form(line);
      if (!form.empty() && lines.warnings.size() < kOddLinesMax)
        lines.warnings.push_back(fmt::format("line {} {}", number, form));
      continue;
    }
    if (lines.first_other == 0) lines.first_other = number;
    if (line.contains(": ") || line.starts_with("{\"")) lines.has_mapping = true;
  }
  return lines;
}

class KeysReader {
 public:
  Result<KeysFile> read(const YamlNode& root) {
    TRY(const Fields fields, fields_of(root, "the file", {"version", "keys", "tenants"}));
    const auto version = fields.find("version");
    if (version == fields.end()) return bad_line(root.line, "begin the file with `version: 1`");
    if (version->second->text != "1") {
      return bad_line(version->second->line,
                      "this dynamod reads only `version: 1`; write that, or upgrade it");
    }
    KeysFile file{.form = KeysFile::Form::kYaml};
    TRY(file.unnamed, read_keys(fields));
    TRY(const Items tenants, list_in(fields, "tenants"));
    for (const YamlNode* node : tenants) {
      TRY(TenantEntry tenant, read_tenant(*node));
      file.tenants.push_back(std::move(tenant));
    }
    return file;
  }

 private:
  using Fields = std::map<std::string_view, const YamlNode*>;
  using Items = std::vector<const YamlNode*>;

  static const YamlNode* resolved(const YamlNode* node) {
    return node->kind == YamlNode::Kind::kAlias ? node->target : node;
  }

  static bool is_null(const YamlNode& node) {
    const std::string& text = node.text;
    return node.kind == YamlNode::Kind::kScalar && node.tag != "!" &&
           (text.empty() || text == "~" || lower(text) == "null");
  }

  // An unknown field is not quoted, because it may be a misplaced key.
  static Result<Fields> fields_of(const YamlNode& node, std::string_view what,
                                  std::initializer_list<std::string_view> known,
                                  std::size_t merges_left = kMergeDepthMax) {
    const auto expected = [&] { return fmt::format("{}", fmt::join(known, ", ")); };
    if (node.kind != YamlNode::Kind::kMapping)
      return bad_line(node.line, fmt::format("{} must have the fields {}", what, expected()));
    Fields fields;
    Items merged;
    for (std::size_t at = 0; at + 1 < node.children.size(); at += 2) {
      const YamlNode& key = *node.children[at];
      if (key.text == "<<") {
        const YamlNode* from = resolved(node.children[at + 1]);
        const Items more = from->kind == YamlNode::Kind::kSequence ? from->children : Items{from};
        if (merges_left == 0 || merged.size() + more.size() > kMergedMax) {
          return bad_line(key.line,
                          fmt::format("`<<` takes at most {} mappings, and nests at most {} deep",
                                      kMergedMax, kMergeDepthMax));
        }
        std::ranges::transform(more, std::back_inserter(merged), resolved);
        continue;
      }
      if (std::ranges::find(known, key.text) == known.end())
        return bad_line(key.line, fmt::format("unknown field; {} has {}", what, expected()));
      const YamlNode* value = resolved(node.children[at + 1]);
      // An empty `models:` must not come to mean all models.
      if (is_null(*value) && key.text != "keys" && key.text != "tenants")
        return bad_line(key.line, fmt::format("`{}` is empty; give it a value", key.text));
      if (!fields.emplace(key.text, value).second)
        return bad_line(key.line, fmt::format("`{}` is repeated; write it once", key.text));
    }
    for (const YamlNode* from : merged) {
      TRY(Fields inherited, fields_of(*from, what, known, merges_left - 1));
      fields.merge(inherited);
    }
    return fields;
  }

  static Result<Items> list_in(const Fields& fields, std::string_view name) {
    const auto field = fields.find(name);
    if (field == fields.end() || is_null(*field->second)) return Items();
    if (field->second->kind != YamlNode::Kind::kSequence)
      return bad_line(field->second->line, fmt::format("`{}` must be a list", name));
    Items items = field->second->children;
    std::ranges::transform(items, items.begin(), resolved);
    return items;
  }

  static Result<std::string_view> text_of(const YamlNode& node, std::string_view what,
                                          std::size_t bytes_max) {
    if (node.kind != YamlNode::Kind::kScalar || is_null(node) || node.text.empty() ||
        node.text.size() > bytes_max) {
      return bad_line(node.line, fmt::format("{} must be text of 1 to {} bytes", what, bytes_max));
    }
    return std::string_view(node.text);
  }

  // 0 if it is absent.
  static Result<std::uint64_t> number_in(const Fields& fields, std::string_view name,
                                         std::uint64_t highest) {
    const auto field = fields.find(name);
    if (field == fields.end()) return 0;
    const std::string& text = field->second->text;
    double number = 0;  // Helm writes a million as 1e+06
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error == std::errc() && end == text.data() + text.size() && number >= 1 &&
        number <= static_cast<double>(highest) && number == std::floor(number)) {
      return static_cast<std::uint64_t>(number);
    }
    return bad_line(
        field->second->line,
        fmt::format("`{}` must be a whole number from 1 to {}, or be left out", name, highest));
  }

  static Result<std::string> digest_of(const YamlNode& node) {
    TRY(const std::string_view text, text_of(node, "a key", kKeyBytesMax));
    if (!is_key_text(text))
      return bad_line(node.line, "a key must be printable ASCII, without spaces");
    if (!text.starts_with(kKeyDigestPrefix)) return sha256(text);
    std::optional<std::string> digest = stored_digest(text);
    if (!digest) return bad_line(node.line, "`sha256:` must be followed by 64 hexadecimal digits");
    if (digest == sha256(""))
      return bad_line(node.line, "this is the SHA-256 of an empty key; hash the key itself");
    return *std::move(digest);
  }

  Result<std::vector<KeyEntry>> read_keys(const Fields& fields) {
    TRY(const Items items, list_in(fields, "keys"));
    std::vector<KeyEntry> keys;
    for (const YamlNode* node : items) {
      TRY(std::string digest, digest_of(*node));
      if (const auto [first, is_new] = key_lines_.emplace(digest, node->line); !is_new) {
        return bad_line(node->line,
                        fmt::format("the key is also on line {}; write it once", first->second));
      }
      keys.push_back({std::move(digest), node->line});
    }
    return keys;
  }

  Result<ModelAccess> read_models(const Fields& fields) {
    ModelAccess access;
    TRY(const Items models, list_in(fields, "models"));
    for (const YamlNode* node : models) {
      TRY(const std::string_view name, text_of(*node, "a model", inference::kModelNameBytesMax));
      access.add(name);
      if (++listed_models_ <= kListedModelsMax && access.patterns.size() <= kTenantPatternsMax)
        continue;
      return bad_line(node->line, fmt::format("too many models: a tenant may have {} patterns, and "
                                              "the file {} entries; use a selector",
                                              kTenantPatternsMax, kListedModelsMax));
    }
    return access;
  }

  Result<PublishRights> read_publish(const YamlNode& node) {
    TRY(const Fields fields, fields_of(node, "`publish`", {"models", "from", "maxModels"}));
    PublishRights rights;
    TRY(rights.models, read_models(fields));
    TRY(const Items from, list_in(fields, "from"));
    if (rights.models == ModelAccess() || from.empty() || from.size() > kPublishPrefixesMax) {
      return bad_line(node.line, fmt::format("`publish` needs `models`, and 1 to {} paths or URI "
                                             "prefixes in `from`",
                                             kPublishPrefixesMax));
    }
    for (const YamlNode* item : from) {
      TRY(const std::string_view text, text_of(*item, "a prefix", lora::kPrefixBytesMax));
      const Result<> valid = lora::check_source_prefix(
          fmt::format("{}{}", text.starts_with('/') ? "file://" : "", text));
      if (!valid)
        return bad_line(item->line,
                        "write an absolute path, or a prefix; it " + valid.error().message);
      rights.from.emplace_back(text);
    }
    TRY(const std::uint64_t limit, number_in(fields, "maxModels", kPublishedModelsMax));
    rights.models_max = static_cast<std::uint32_t>(limit);
    return rights;
  }

  Result<ModelAccess> read_access(const Fields& fields) {
    const auto selector = fields.find("selector");
    if (selector == fields.end() && !fields.contains("models")) return ModelAccess::everything();
    TRY(ModelAccess access, read_models(fields));
    if (selector == fields.end()) return access;
    TRY(const std::string_view text, text_of(*selector->second, "`selector`", kSelectorBytesMax));
    auto parsed = kube::parse_label_selector(text);
    if (!parsed || parsed->empty()) {
      return bad_line(selector->second->line,
                      "`selector` must be a label selector, such as `team=a,tier in (b,c)`");
    }
    access.selector = *std::move(parsed);
    return access;
  }

  static Result<TenantLimits> read_limits(const YamlNode& node) {
    TRY(const Fields fields,
        fields_of(node, "`limits`", {"parallelRequests", "requestsPerMinute", "tokensPerMinute"}));
    TenantLimits limits;
    TRY(limits.parallel_requests, number_in(fields, "parallelRequests", kTenantLimitMax));
    TRY(limits.requests_per_minute, number_in(fields, "requestsPerMinute", kTenantLimitMax));
    TRY(limits.tokens_per_minute, number_in(fields, "tokensPerMinute", kTenantLimitMax));
    return limits;
  }

  Result<TenantEntry> read_tenant(const YamlNode& node) {
    TRY(const Fields fields, fields_of(node, "a tenant",
                                       {"name", "id", "keys", "models", "selector", "weight",
                                        "limits", "allowSharedCache", "publish"}));
    const auto name = fields.find("name");
    if (name == fields.end()) return bad_line(node.line, "the tenant needs a `name`");
    const YamlNode& named = *name->second;
    if (!is_tenant_name(named.text)) {
      return bad_line(named.line,
                      "`name` must have 1 to 63 letters, digits and .-_@, and begin with a letter "
                      "or a digit");
    }
    if (const auto [first, is_new] = name_lines_.emplace(named.text, named.line); !is_new) {
      return bad_line(named.line, fmt::format("the tenant is also on line {}; list all its keys "
                                              "there",
                                              first->second));
    }
    TenantEntry tenant{.name = named.text, .line = node.line};
    if (const auto id = fields.find("id"); id != fields.end()) {
      tenant.id = id->second->text;
      if (!is_tenant_name(tenant.id))
        return bad_line(id->second->line,
                        "`id` must have the form of a name, such as 3f2a9c1b7d4e");
    }
    TRY(tenant.keys, read_keys(fields));
    TRY(tenant.access, read_access(fields));
    TRY(const std::uint64_t weight, number_in(fields, "weight", kTenantWeightMax));
    if (weight > 0) tenant.weight = static_cast<std::uint32_t>(weight);
    if (const auto limits = fields.find("limits"); limits != fields.end()) {
      TRY(tenant.limits, read_limits(*limits->second));
    }
    if (const auto waiver = fields.find("allowSharedCache"); waiver != fields.end()) {
      const std::string word = lower(waiver->second->text);
      if (word != "true" && word != "false")
        return bad_line(waiver->second->line, "`allowSharedCache` must be true or false");
      tenant.allows_shared_cache = word == "true";
    }
    if (const auto publish = fields.find("publish"); publish != fields.end()) {
      TRY(tenant.publish, read_publish(*publish->second));
    }
    return tenant;
  }

  std::unordered_map<std::string, int> key_lines_;  // The key is the API key's digest.
  std::unordered_map<std::string, int> name_lines_;
  std::size_t listed_models_ = 0;
};

// The parser's own words may quote a key.
Error without_details(const Error& error) {
  if (error.kind == Error::Kind::kTooLarge) {
    return {Error::Kind::kInvalid,
            fmt::format("the file is nested too deeply, or is larger than {} MiB",
                        kKeysFileBytesMax >> 20)};
  }
  return {Error::Kind::kInvalid, error.message.substr(0, error.message.find(": ")) +
                                     ": check the indentation, and put patterns and keys with "
                                     "punctuation into quotes"};
}

}  // namespace

Result<KeysFile> parse_keys_file(std::string_view bytes) {
  // Keys that a released gateway accepts are not decoded, which could split one of its comments. In
  // a file whose lines end with CR, it finds only one comment.
  Lines lines = read_lines(bytes);
  const bool has_cr_endings = lines.keys.empty() && !trimmed(bytes).contains('\n');
  const bool is_decoded = lines.first_other != 0 || has_cr_endings;
  const std::string text = is_decoded ? decode_text_file(bytes) : "";
  if (is_decoded) lines = read_lines(text);
  if (lines.first_other == 0)
    return KeysFile{.unnamed = std::move(lines.keys), .warnings = std::move(lines.warnings)};
  if (!lines.has_mapping) {
    return fail(Error::Kind::kInvalid,
                fmt::format("line {} has a space or a character that is not printable ASCII, or is "
                            "incomplete YAML; write one key on each line, or begin with the line "
                            "`version: 1`",
                            lines.first_other));
  }
  const auto documents =
      parse_yaml(text, {.size_bytes_max = kKeysFileBytesMax, .depth_max = kKeysFileDepthMax});
  if (!documents) return std::unexpected(without_details(documents.error()));
  const YamlNode* root = nullptr;
  for (const YamlDocument& document : *documents) {
    const YamlNode* node = document.root;
    if (node == nullptr || (node->kind == YamlNode::Kind::kScalar && node->text.empty())) continue;
    if (root != nullptr) return bad_line(node->line, "this is a second document; write only one");
    root = node;
  }
  if (root == nullptr) return bad_line(lines.first_other, "begin the file with `version: 1`");
  return KeysReader().read(*root);
}

std::set<std::string> keys_standing_in(
    std::string_view bytes, const std::function<bool(const std::string& digest)>& is_wanted) {
  std::set<std::string> digests;
  const auto note = [&](std::string_view word) {
    if (word.empty()) return;
    // Alone on its line, a word that looks like a digest is a key itself.
    for (const std::optional<std::string>& digest :
         {std::optional(sha256(word)), stored_digest(word)}) {
      if (digest && is_wanted(*digest)) digests.insert(*digest);
    }
  };
  const std::string text = decode_text_file(bytes);
  for (const auto line : std::views::split(text, '\n')) {
    for (const std::string_view word : pieces_of(std::string_view(line), " \t\v\f\r")) {
      if (word.starts_with('#')) break;
      // A key may have any punctuation itself, if it is in quotes or alone on its line.
      note(word);
      // A key after a comment marker of another language also counts as removed.
      if (word.starts_with("//") || word.starts_with(';')) break;
      if (word.find_first_of(kYamlPunctuation) == std::string_view::npos) continue;
      const std::string_view code = word.substr(0, comment_start_in(word));
      std::ranges::for_each(pieces_of(code, kYamlPunctuation), note);
      std::ranges::for_each(pieces_of(code, "\"'"), note);
      if (code.size() < word.size()) break;
    }
  }
  return digests;
}

bool is_tenant_name(std::string_view text) {
  const auto is_allowed = [](char c) {
    return is_alphanumeric(c) || std::string_view(".-_@").contains(c);
  };
  return !text.empty() && text.size() <= kTenantNameBytesMax && is_alphanumeric(text.front()) &&
         std::ranges::all_of(text, is_allowed);
}

std::string key_id(std::string_view digest) {
  return to_hex(digest.substr(0, 6));
}

}  // namespace dynamod::gateway

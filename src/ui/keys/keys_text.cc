// The YAML tree says where each node begins. Where it ends is guessed from the text.
#include "ui/keys/keys_text.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include "base/document/manifest_text.h"
#include "base/document/yaml_tree.h"
#include "base/text/ascii.h"

namespace dynamod::keys {

namespace {

constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
constexpr std::size_t kIndent = 2;
constexpr std::size_t kPlainKeyBytesMax = 1024;  // a longer key is converted to its digest

// A file by lines, which count from 1. Positions beyond the end mean the end.
class FileText {
 public:
  explicit FileText(std::string_view bytes) {
    const std::string others = boost::algorithm::replace_all_copy(std::string(bytes), "\r\n", "");
    const bool is_utf16 = bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
    text_ = is_utf16 || others.contains('\r') ? decode_text_file(bytes) : std::string(bytes);
    starts_.push_back(text_.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    for (std::size_t at = 0; at + 1 < text_.size(); ++at) {
      if (text_[at] == '\n') starts_.push_back(at + 1);
    }
    has_crlf_ = line(1).ends_with("\r\n");
  }

  [[nodiscard]] const std::string& text() const { return text_; }

  [[nodiscard]] int lines() const { return static_cast<int>(starts_.size()); }

  [[nodiscard]] std::size_t start(int number) const {
    return number < 1 || number > lines() ? text_.size()
                                          : starts_[static_cast<std::size_t>(number - 1)];
  }

  // Returns the line with its line ending.
  [[nodiscard]] std::string_view line(int number) const {
    return from(start(number)).substr(0, start(number + 1) - start(number));
  }

  [[nodiscard]] std::string_view from(std::size_t offset) const {
    return std::string_view(text_).substr(std::min(offset, text_.size()));
  }

  [[nodiscard]] std::size_t start(const YamlNode& node) const {
    return std::min(text_.size(), start(node.line) + indent_of(node));
  }

  [[nodiscard]] static std::size_t indent_of(const YamlNode& node) {
    return static_cast<std::size_t>(std::max(node.column, 1) - 1);
  }

  [[nodiscard]] bool is_flow(const YamlNode& node) const {
    return node.kind != YamlNode::Kind::kScalar &&
           from(start(node)).starts_with(node.kind == YamlNode::Kind::kMapping ? '{' : '[');
  }

  // Returns the offset just past a scalar, which must be on one line.
  [[nodiscard]] std::size_t end(const YamlNode& scalar) const {
    const std::string_view rest = from(start(scalar));
    if (!rest.starts_with('"') && !rest.starts_with('\''))
      return start(scalar) + std::min(rest.size(), scalar.text.size());
    for (std::size_t at = 1; at < rest.size(); ++at) {
      if (rest[0] == '"' ? rest[at] == '\\' : rest.substr(at).starts_with("''")) {
        ++at;
      } else if (rest[at] == rest[0]) {
        return start(scalar) + at + 1;
      }
    }
    return text_.size();
  }

  // Returns the indentation of the items in the block list under `name`, even if it has none yet.
  [[nodiscard]] std::size_t item_indent(const YamlNode& name, const YamlNode& list) const {
    for (int number = name.line + 1; !list.children.empty() && number <= lines(); ++number) {
      if (trimmed(line(number)).starts_with('-')) return line(number).find('-');
    }
    return indent_of(name) + kIndent;
  }

  [[nodiscard]] std::string with_endings(std::string added) const {
    if (has_crlf_) boost::algorithm::replace_all(added, "\n", "\r\n");
    return added;
  }

  [[nodiscard]] std::string inserted(std::size_t offset, std::string_view added) const {
    return std::string(text_).insert(std::min(offset, text_.size()), added);
  }

  [[nodiscard]] std::string inserted_after(int number, const std::string& added) const {
    return inserted(start(number + 1),
                    with_endings(line(number).ends_with('\n') ? added : "\n" + added));
  }

 private:
  std::string text_;
  std::vector<std::size_t> starts_;
  bool has_crlf_ = false;
};

struct Field {
  const YamlNode* name = nullptr;  // null if the field is absent
  const YamlNode* value = nullptr;
  const YamlNode* next_name = nullptr;

  [[nodiscard]] std::vector<const YamlNode*> items() const {
    return value == nullptr ? std::vector<const YamlNode*>() : value->children;
  }
};

Field field_of(const YamlNode& mapping, std::string_view name) {
  const auto& nodes = mapping.children;
  for (std::size_t at = 0; at + 1 < nodes.size(); at += 2) {
    if (nodes[at]->text == name)
      return {nodes[at], nodes[at + 1], at + 2 < nodes.size() ? nodes[at + 2] : nullptr};
  }
  return {};
}

class Tree {
 public:
  explicit Tree(const FileText& file)
      : documents_(parse_yaml(decode_text_file(file.text()),
                              {.size_bytes_max = gateway::kKeysFileBytesMax})) {}

  // Without children if the text is no mapping.
  [[nodiscard]] const YamlNode& root() const {
    if (!documents_) return none_;
    for (const YamlDocument& document : *documents_) {
      if (document.root != nullptr && !document.root->children.empty()) return *document.root;
    }
    return none_;
  }

 private:
  Result<std::deque<YamlDocument>> documents_;
  YamlNode none_;
};

// The last line of a top-level field. Unindented comments after it belong to what follows.
int last_line_of(const FileText& file, const YamlNode& name, const YamlNode* next_name) {
  const int end = next_name == nullptr ? file.lines() + 1 : next_name->line;
  int last = name.line;
  for (int number = last + 1; number < end; ++number) {
    const std::string_view line = file.line(number);
    if (line.starts_with("---") || line.starts_with("...")) break;
    if (!trimmed(line).empty() && !line.starts_with('#')) last = number;
  }
  return last;
}

// The bytes of an item of a flow list, with one of its commas.
std::pair<std::size_t, std::size_t> flow_item_range(const FileText& file, const YamlNode& item) {
  const std::string& text = file.text();
  const std::size_t start = file.start(item);
  const std::size_t end = file.end(item);
  const std::size_t next = text.find_first_not_of(' ', end);
  if (file.from(next).starts_with(','))
    return {start, std::min(text.size(), text.find_first_not_of(' ', next + 1))};
  const std::size_t previous = start == 0 ? 0 : text.find_last_not_of(' ', start - 1);
  return {file.from(previous).starts_with(',') ? previous : start, end};
}

}  // namespace

std::string as_yaml(std::string_view bytes, const gateway::KeysFile& file) {
  const FileText source(bytes);
  std::string text = source.text().substr(0, source.start(1));
  text += source.with_endings(file.unnamed.empty() ? "version: 1\n" : "version: 1\nkeys:\n");
  std::set<std::string_view> seen;
  auto key = file.unnamed.begin();
  for (int number = 1; number <= source.lines(); ++number) {
    if (key == file.unnamed.end() || key->line != number) {
      text += source.line(number);
      continue;
    }
    const std::string& digest = (key++)->digest;
    if (!seen.insert(digest).second) continue;
    // The key stays readable, because the file may be its only record.
    std::string plain(trimmed(source.line(number)));
    if (plain.starts_with(gateway::kKeyDigestPrefix) || plain.size() > kPlainKeyBytesMax)
      plain = stored_form(digest);
    boost::algorithm::replace_all(plain, "'", "''");
    text += source.with_endings(fmt::format("  - '{}'\n", plain));
  }
  return text;
}

std::string with_tenant(std::string_view bytes, const NewKey& key) {
  const FileText file(bytes);
  const Tree tree(file);
  const auto& members = tree.root().children;
  if (members.size() < 2) return file.text();
  const Field tenants = field_of(tree.root(), "tenants");
  if (tenants.name == nullptr) {
    const YamlNode& last = *members[members.size() - 2];
    const std::size_t indent = FileText::indent_of(last);
    // Comments at the end stay with what they follow, unless a document marker does too.
    const bool has_marker = file.from(file.start(last)).contains("\n---") ||
                            file.from(file.start(last)).contains("\n...");
    return file.inserted_after(
        has_marker ? last_line_of(file, last, nullptr) : file.lines(),
        std::string(indent, ' ') + "tenants:\n" + tenant_lines(key, indent + kIndent));
  }
  const std::string added = tenant_lines(key, file.item_indent(*tenants.name, *tenants.value));
  std::string text =
      file.inserted_after(last_line_of(file, *tenants.name, tenants.next_name), added);
  const std::size_t list = file.start(*tenants.value);
  if (list > 0 && file.from(list - 1).starts_with(" []")) text.erase(list - 1, 3);
  return text;
}

std::string with_key(std::string_view bytes, std::size_t tenant, std::string_view digest) {
  const FileText file(bytes);
  const Tree tree(file);
  const std::vector<const YamlNode*> tenants = field_of(tree.root(), "tenants").items();
  if (tenant >= tenants.size()) return file.text();
  const YamlNode& entry = *tenants[tenant];
  const std::string key = stored_form(digest);
  const Field keys = field_of(entry, "keys");
  if (keys.name == nullptr) {
    if (file.is_flow(entry))
      return file.inserted(file.start(entry) + 1, fmt::format(R"("keys": ["{}"], )", key));
    const Field name = field_of(entry, "name");
    if (name.name == nullptr) return file.text();
    const std::string margin(FileText::indent_of(*name.name), ' ');
    return file.inserted_after(name.value->line,
                               fmt::format("{0}keys:\n{0}  - {1}\n", margin, key));
  }
  const auto& items = keys.value->children;
  if (file.is_flow(*keys.value)) {
    return items.empty() ? file.inserted(file.start(*keys.value) + 1, fmt::format(R"("{}")", key))
                         : file.inserted(file.end(*items.back()), fmt::format(R"(, "{}")", key));
  }
  const std::string margin(file.item_indent(*keys.name, *keys.value), ' ');
  return file.inserted_after(items.empty() ? keys.name->line : items.back()->line,
                             fmt::format("{}- {}\n", margin, key));
}

std::string without_keys(std::string_view bytes, const gateway::KeysFile& file,
                         const std::set<std::string>& digests) {
  const FileText source(bytes);
  std::vector<bool> is_removed(source.text().size());
  const auto remove = [&](const std::vector<gateway::KeyEntry>& keys, const Field& list) {
    const bool is_flow = list.value != nullptr && source.is_flow(*list.value) &&
                         list.value->children.size() == keys.size();
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (!digests.contains(keys[i].digest)) continue;
      const auto [from, to] =
          is_flow ? flow_item_range(source, *list.value->children[i])
                  : std::pair(source.start(keys[i].line), source.start(keys[i].line + 1));
      for (std::size_t at = from; at < to; ++at) is_removed[at] = true;
    }
  };
  if (file.form == gateway::KeysFile::Form::kLines) {
    remove(file.unnamed, {});
  } else {
    const Tree tree(source);
    remove(file.unnamed, field_of(tree.root(), "keys"));
    const std::vector<const YamlNode*> tenants = field_of(tree.root(), "tenants").items();
    for (std::size_t i = 0; i < std::min(tenants.size(), file.tenants.size()); ++i)
      remove(file.tenants[i].keys, field_of(*tenants[i], "keys"));
  }
  std::string text;
  for (std::size_t at = 0; at < is_removed.size(); ++at) {
    if (!is_removed[at]) text += source.text()[at];
  }
  return text;
}

}  // namespace dynamod::keys

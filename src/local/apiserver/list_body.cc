// The stream and the text are made of the same parts.
#include "local/apiserver/list_body.h"

#include <optional>
#include <utility>

namespace dynamod::apiserver {

namespace {

// Room for the item that goes beyond the limit, so that the text rarely moves.
constexpr std::size_t kItemBytesUsual = std::size_t{16} * 1024;

class ListBody final : public http::Body {
 public:
  explicit ListBody(ListAnswer list) : list_(std::move(list)) {}

  Async<std::optional<std::string>> next() override { co_return piece(); }

 private:
  Result<std::optional<std::string>> piece() {
    if (ended_) return std::nullopt;
    std::string text;
    text.reserve(kListTextMax + kItemBytesUsual);
    if (told_ == 0) text += list_.renderer.list_head(list_.meta);
    while (told_ < list_.objects.size() && text.size() < kListTextMax) {
      if (told_ > 0) text += ',';
      CHECK_OK(list_.renderer.append_item(text, *list_.objects[told_]));
      list_.objects[told_++].reset();
    }
    ended_ = told_ == list_.objects.size();
    if (ended_) text += list_.renderer.list_tail();
    return text;
  }

  ListAnswer list_;
  std::size_t told_ = 0;
  bool ended_ = false;
};

}  // namespace

bool is_long(const ListAnswer& list) {
  std::size_t bytes = 0;
  for (const auto& object : list.objects) {
    bytes += object->bytes.size();
    if (bytes > kListTextMax) return true;
  }
  return false;
}

Result<std::string> list_text(const ListAnswer& list) {
  std::string text = list.renderer.list_head(list.meta);
  for (std::size_t i = 0; i < list.objects.size(); ++i) {
    if (i > 0) text += ',';
    CHECK_OK(list.renderer.append_item(text, *list.objects[i]));
  }
  text += list.renderer.list_tail();
  return text;
}

std::unique_ptr<http::Body> make_list_body(ListAnswer list) {
  return std::make_unique<ListBody>(std::move(list));
}

}  // namespace dynamod::apiserver

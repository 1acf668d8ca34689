// Standard output.
#include "ui/up_view.h"

#include <cstdio>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "ui/console.h"
#include "ui/model_summary.h"
#include "ui/terminal_text.h"
#include "ui/view_text.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kLinesAround = 4;  // what else is on the screen

void print(const std::string& text) {
  (void)std::fwrite(text.data(), 1, text.size(), stdout);
  (void)std::fflush(stdout);
}

std::string change_text(const std::string& name, const ObjectState& state) {
  const char* word = state.progress == Progress::kReady    ? "ready"
                     : state.progress == Progress::kFailed ? "failed"
                                                           : "waiting";
  return name + ": " + word + (state.text.empty() ? "" : ", " + state.text) + "\n";
}

}  // namespace

ViewSize screen_size() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0)
    return {};
  return {.columns = size.ws_col,
          .rows = size.ws_row > kLinesAround ? size.ws_row - kLinesAround : 1};
}

UpView::UpView(Clock& clock, const ObjectWatch& watch, std::string own_namespace)
    : clock_(clock),
      watch_(watch),
      own_namespace_(std::move(own_namespace)),
      terminal_(::isatty(STDOUT_FILENO) == 1) {}

void UpView::say(const std::string& line) {
  erase();
  print_line(line);
  if (terminal_ && !ended_) draw();
}

void UpView::update() {
  if (terminal_) {
    erase();
    draw();
  } else if (!phase_) {
    print_changes();
  }
}

void UpView::show_phase(std::string phase) {
  if (phase_.value_or("").empty()) phases_since_ = clock_.now();
  const bool is_new = phase_ != phase;
  phase_ = std::move(phase);
  if (!terminal_ && is_new && !phase_->empty()) print(phase_line() + "\n");
  update();
}

std::string UpView::phase_line() const {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(clock_.now() - phases_since_).count();
  return fmt::format("[{}:{:02}] {}", seconds / 60, seconds % 60, ui::terminal_line(*phase_));
}

void UpView::keep() {
  drawn_ = 0;
}

void UpView::end() {
  keep();
  ended_ = true;
}

void UpView::print_changes() {
  std::string text;
  const ObjectWatch::Objects shown = summarize_models(watch_.objects());
  for (const auto& [key, object] : shown) {
    const auto [told, first] = told_.try_emplace(key);
    const bool same =
        told->second.progress == object.state.progress && told->second.text == object.state.text;
    if (!first && same) continue;
    told->second = object.state;
    text += change_text(object_name(key, own_namespace_), object.state);
  }
  std::erase_if(told_, [&](const auto& entry) {
    if (shown.contains(entry.first)) return false;
    if (!watch_.objects().contains(entry.first))
      text += object_name(entry.first, own_namespace_) + ": gone\n";
    return true;
  });
  if (!text.empty()) print(ui::terminal_text(text));
}

void UpView::draw() {
  std::vector<std::string> lines;
  if (!phase_) {
    lines = view_lines(summarize_models(watch_.objects()), own_namespace_, clock_.now(), screen_size());
  } else if (!phase_->empty()) {
    lines.emplace_back(cut_utf8(phase_line(), screen_size().columns));
  }
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  drawn_ = lines.size();
  print(text);
}

void UpView::erase() {
  if (drawn_ > 0) print(fmt::format("\x1b[{}A\x1b[J", drawn_));
  drawn_ = 0;
}

}  // namespace dynamod::cli

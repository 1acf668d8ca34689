// Overwrites lines instead of clearing them first, which would flicker.
#include "ui/overview/live_screen.h"

#include <string>

#include <fmt/format.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "ui/console.h"
#include "ui/terminal_text.h"
#include "ui/up_view.h"

namespace dynamod::overview {

namespace {

// Returns the parameters of the terminal's sequence "select graphic rendition".
std::string_view rendition_of(LineStyle style) {
  switch (style) {
    case LineStyle::kPlain:
      break;
    case LineStyle::kStrong:
      return "1";
    case LineStyle::kHeading:
      return "7";
    case LineStyle::kCanary:
      return "36";
    case LineStyle::kWarning:
      return "33";
    case LineStyle::kError:
      return "31";
  }
  return "0";
}

}  // namespace

bool LiveScreen::is_available(std::string_view term) {
  return ::isatty(STDOUT_FILENO) == 1 && term != "dumb";
}

std::size_t LiveScreen::rows() {
  return cli::screen_size().rows;
}

Result<> LiveScreen::draw(std::string_view text) {
  return draw_lines(text, {});
}

Result<> LiveScreen::draw(const StyledText& styled, const Env& env) {
  return env.get("NO_COLOR").empty() ? draw_lines(styled.text, styled.styles) : draw(styled.text);
}

Result<> LiveScreen::draw_lines(std::string_view text,
                                const std::map<std::size_t, LineStyle>& styles) {
  const cli::ViewSize size = cli::screen_size();
  std::string out = drawn_ == 0 ? "" : fmt::format("\r\x1b[{}A", drawn_);
  for (drawn_ = 0; !text.empty() && drawn_ < size.rows; ++drawn_) {
    const std::size_t end = text.find('\n');
    // No character is wider than its bytes, so the line cannot wrap.
    std::string line(cut_utf8(ui::terminal_line(text.substr(0, end)), size.columns - 1));
    if (const auto style = styles.find(drawn_);
        style != styles.end() && style->second != LineStyle::kPlain && !line.empty()) {
      // A heading is a bar across the screen.
      const std::size_t width = style->second == LineStyle::kHeading ? size.columns - 1 : 0;
      line = fmt::format("\x1b[{}m{:<{}}\x1b[0m", rendition_of(style->second), line, width);
    }
    out += line;
    out += "\x1b[K\n";
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return cli::write_output(out + "\x1b[J");
}

}  // namespace dynamod::overview

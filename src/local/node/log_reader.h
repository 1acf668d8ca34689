// Reading a container's log back: the files that local/shim/log_file.h writes, as PodLogOptions
// ask.
#pragma once

#include <functional>
#include <string>

#include "base/system/clock.h"
#include "base/system/folders.h"
#include "kube/pod_streams.h"

namespace dynamod::node {

class PodLogReader final : public kube::LogReader {
 public:
  // The files are "<folder>/<prefix>.<number>". `ended` says whether nothing more will be written.
  // The doors outlive the reader.
  struct Source {
    std::string folder = {};
    std::string prefix = {};
    std::function<bool()> ended = {};
  };

  PodLogReader(Folders& folders, Clock& clock, Source source, const kube::LogQuery& query);

  [[nodiscard]] Async<std::optional<std::string>> next() override;

  // All that is there now, without waiting: for a few last lines.
  [[nodiscard]] std::string rest();

 private:
  // What the files hold beyond the last piece; nothing when that was all.
  std::optional<std::string> next_piece();
  void find_tail(std::int64_t lines);
  [[nodiscard]] std::string path(std::int64_t number) const;
  [[nodiscard]] std::vector<std::int64_t> numbers() const;
  // Moves on to the next file; false when there is none.
  bool next_file();
  void take(std::string_view bytes, std::string& out);
  void take_line(std::string_view line, std::string& out);

  Folders& folders_;
  Clock& clock_;
  Source source_;
  kube::LogQuery query_;
  std::string since_;  // as log lines write times
  std::int64_t number_ = 0;
  std::uint64_t offset_ = 0;
  std::string begun_;       // a line whose end is not read yet
  bool in_a_line_ = false;  // what was given last did not end a line
  std::int64_t given_bytes_ = 0;
  bool over_ = false;
};

}  // namespace dynamod::node

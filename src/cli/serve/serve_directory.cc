// A marker file identifies the directory, and carries the lock.
#include "cli/serve/serve_directory.h"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include "base/system/folders.h"
#include "cli/machine/status_command.h"
#include "local/up/apiserver_folder.h"
#include "local/up/directories.h"
#include "ui/shell_command.h"

namespace dynamod::cli {

Result<UniqueFd> claim_serve_directory(const std::string& data_dir) {
  CHECK_OK(make_data_folder(data_dir));
  TRY(const std::vector<std::string> names, make_real_folders()->list(data_dir));
  if (!names.empty() && !is_serve_directory(data_dir)) {
    return fail(Error::Kind::kInvalid,
                fmt::format("--data-dir {} holds other files, and `dynamod serve` needs one of "
                            "its own: name a new one",
                            data_dir));
  }
  const std::string marker = fmt::format("{}/{}", data_dir, kServeMarker);
  UniqueFd lock(::open(marker.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock.valid())
    return fail(Error::Kind::kUnavailable, marker + ": " + std::generic_category().message(errno));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return fail(Error::Kind::kAlreadyExists,
                fmt::format("another `dynamod serve` is using {0}. Choose another --port, or stop "
                            "it: dynamod down --data-dir {0}",
                            ui::shell_quote(data_dir)));
  }
  CHECK_OK(check_not_running(data_dir));
  CHECK_OK(stop_leftover_pods(data_dir));
  return lock;
}

Result<> clear_last_run(const std::string& data_dir) {
  const auto folders = make_real_folders();
  // Keys and the kubeconfig stay valid, and files that the user has put here stay too.
  for (const char* name : {"node", "serve/keys", "serve/copy"})
    CHECK_OK(folders->remove(data_dir + "/" + name));
  return folders->remove(machine_cache_dir(data_dir) + "/holds");
}

}  // namespace dynamod::cli

// A file has no version, so a write compares its content, under a lock on its directory.
#include "ui/keys/keys_store.h"

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/unique_fd.h"

namespace dynamod::keys {

namespace {

constexpr int kAttemptsMax = 50;  // one writer wins each round, so as many may run at once
constexpr Duration kRetryDelay = std::chrono::milliseconds(100);

class FileStore final : public KeysStore {
 public:
  FileStore(Files& files, std::string path) : files_(files), path_(std::move(path)) {}

  [[nodiscard]] std::string name() const override { return path_; }

  Async<std::optional<std::string>> read() override {
    CO_TRY(seen_, content());
    co_return seen_;
  }

  Async<std::vector<std::string>> write(std::string text) override { co_return replace(text); }

 private:
  [[nodiscard]] Result<std::optional<std::string>> content() const {
    Result<std::string> text = files_.read(path_, gateway::kKeysFileBytesMax);
    if (text) return std::optional(*std::move(text));
    if (text.error().kind == Error::Kind::kNotFound) return std::optional<std::string>();
    return std::unexpected(text.error());
  }

  Result<std::vector<std::string>> replace(const std::string& text) {
    if (text.size() > gateway::kKeysFileBytesMax) {
      return fail(Error::Kind::kTooLarge,
                  path_ + " would exceed the 8 MiB that a gateway reads; revoke unused keys");
    }
    std::error_code error;
    const std::filesystem::path target =
        std::filesystem::weakly_canonical(std::filesystem::absolute(path_, error), error);
    struct stat old = {};
    const bool exists = ::lstat(target.c_str(), &old) == 0;
    if (error || (exists && !S_ISREG(old.st_mode)))
      return fail(Error::Kind::kInvalid, path_ + " is not a regular file, or a link to one");
    const UniqueFd directory(::open(target.parent_path().c_str(), O_RDONLY | O_CLOEXEC));
    const bool is_busy = ::flock(directory.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    TRY(const std::optional<std::string> current, content());
    if (is_busy || current != seen_)
      return fail(Error::Kind::kConflict, path_ + " is being changed by another program");
    CHECK_OK(files_.write(target, text, exists ? old.st_mode & 0777U : 0600U));
    std::vector<std::string> warnings;
    if (exists && ::chown(target.c_str(), old.st_uid, old.st_gid) != 0)
      warnings.push_back(path_ + " now belongs to you; check that the gateway can still read it.");
    return warnings;
  }

  Files& files_;
  std::string path_;
  std::optional<std::string> seen_;
};

bool may_have_arrived(const Error& error) {
  using enum Error::Kind;
  return error.kind == kMayHaveArrived || error.kind == kTimeout || error.kind == kServerTimeout;
}

}  // namespace

std::unique_ptr<KeysStore> make_file_store(Files& files, std::string path) {
  return std::make_unique<FileStore>(files, std::move(path));
}

Async<EditedKeys> edit_keys(Context context, KeysStore* store, KeysEdit edit) {
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const std::optional<std::string> text, co_await store->read());
    Result<EditedKeys> edited = edit(text.value_or(""));
    if (!edited && !text) co_return fail(Error::Kind::kNotFound, store->name() + " does not exist");
    if (!edited) co_return std::unexpected(std::move(edited).error().within(store->name()));
    const auto written = co_await store->write(edited->text);
    if (written) {
      edited->warnings.insert(edited->warnings.end(), written->begin(), written->end());
      co_return edited;
    }
    const Error& error = written.error();
    if (may_have_arrived(error)) {
      const auto now = co_await store->read();
      if (now && *now == edited->text) co_return edited;
      co_return fail(error.kind,
                     error.message + "\nThe change may have been made; see `key list`.");
    }
    if (error.kind != Error::Kind::kConflict || attempt == kAttemptsMax)
      co_return std::unexpected(error);
    const Duration delay = context.rng.jitter(kRetryDelay, 0.9);
    co_await context.clock.sleep_for(delay);
  }
}

}  // namespace dynamod::keys

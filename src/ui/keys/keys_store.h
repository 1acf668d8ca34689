// Where a keys file is kept, and how it is edited without losing a concurrent change.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async.h"
#include "base/context.h"
#include "base/system/files.h"
#include "ui/keys/keys_edit.h"

namespace dynamod::keys {

class KeysStore {
 public:
  virtual ~KeysStore() = default;

  // Returns the name for messages: a path, or "Secret team/keys".
  [[nodiscard]] virtual std::string name() const = 0;
  // Nothing if there is no such file or Secret.
  [[nodiscard]] virtual Async<std::optional<std::string>> read() = 0;
  // Replaces or creates what read() last saw, and returns warnings. Error kConflict if that has
  // changed since.
  [[nodiscard]] virtual Async<std::vector<std::string>> write(std::string text) = 0;
};

// It follows a symbolic link, and keeps the mode and the owner; a new file has mode 0600. `files`
// outlives the store.
[[nodiscard]] std::unique_ptr<KeysStore> make_file_store(Files& files, std::string path);

using KeysEdit = std::function<Result<EditedKeys>(std::string_view text)>;

// Reads, edits and writes, and starts again after a conflict. A missing file is edited as an empty
// one. `store` outlives the call.
[[nodiscard]] Async<EditedKeys> edit_keys(Context context, KeysStore* store, KeysEdit edit);

}  // namespace dynamod::keys

// What earlier starts of `dynamod serve` have left in its data directory.
//
// Each start builds a new database, so that no pod of the last run starts with its old flags. It
// gets the remembered models, their history, and the user's Secrets. Models of other base
// models go into a collection that the API server does not show. The new database replaces the
// old one atomically, and only once the start's checks have passed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/system/process_doors.h"
#include "local/apiserver/store/store.h"
#include "local/serve/last_start.h"

namespace dynamod::cli {

class ServeMemory {
 public:
  // With an empty `data_dir` it remembers and stores nothing, as a dry run needs.
  explicit ServeMemory(std::string data_dir = {}) : data_dir_(std::move(data_dir)) {}

  // Reads what is stored. The files of the models that this start deletes may then be evicted.
  [[nodiscard]] Async<> recall(ProcessDoors* doors, serve::RecallFor start, std::string base_path);

  // Erases the files of deleted models, replaces the database, and empties `recalled`.
  [[nodiscard]] Async<> commit(ProcessDoors* doors);

  [[nodiscard]] Result<> write_last_start() const;

  // These keep the base model that the adapters of a first argument have named. The result is ""
  // if none is known.
  [[nodiscard]] std::string recall_trained_base(const std::string& uri) const;
  void note_trained_base(const std::string& uri, const std::string& base) const;

  // commit() stores changes to the live models' annotations, specs and statuses.
  serve::Recalled recalled;
  serve::LastStart last_start;    // It becomes this start's, as the command line is applied.
  std::set<std::string> fetched;  // This start has put these digests into the cache.
  // Only this directory, which belongs to another port, remembers the base model. It may be "".
  std::string other_data_dir;

 private:
  Async<> read_database(ProcessDoors* doors, std::vector<serve::RememberedModel>* models);
  [[nodiscard]] Result<> make_deleted_evictable() const;
  [[nodiscard]] Result<> erase_deleted() const;
  [[nodiscard]] std::vector<apiserver::Write> objects_to_store() const;
  Async<> write_database(ProcessDoors* doors, std::string path) const;
  Async<> write_draft(ProcessDoors* doors, std::string path) const;

  std::string data_dir_;
  std::string base_path_;
  std::string last_start_path_;
  std::map<std::string, apiserver::ObjectPtr> stored_;  // The key is the UID.
  std::vector<apiserver::ObjectPtr> secrets_;
};

}  // namespace dynamod::cli

// Performs the I/O for each phase of an AdapterRecord: journal writes and engine calls. It does not
// choose the next step: every result goes back to the state machine as an event.
#pragma once

#include <string>

#include "agent/adapter_record.h"
#include "agent/copies/engine_slots.h"
#include "agent/journal_file.h"
#include "base/system/faults.h"

namespace dynamod::agent {

// Reduces a fetch's result to what a record needs: the version, its first problem and its notes.
[[nodiscard]] Result<event::Content> content_of(const Result<adapter::Fetched>& files);

class Effects {
 public:
  // The arguments must outlive the object.
  Effects(Clock& clock, Faults& faults, Storage& storage, EngineSlots& engine, JournalFile& journal)
      : clock_(clock), faults_(faults), storage_(storage), engine_(engine), journal_(journal) {}

  // Performs the effect of record.phase, which must not be kIdle or kFetching. A failure is
  // returned inside the event. A load that the engine does not answer counts as successful if the
  // engine's list then identifies that version.
  [[nodiscard]] Task<RecordEvent> perform(std::string name, AdapterRecord record);

 private:
  // Whether the engine may already hold something else under the name.
  enum class NameUse : std::uint8_t { kFree, kMaybeTaken };

  Async<> change(std::string name, AdapterRecord record);
  Async<> load(std::string name, Version version, NameUse use);
  Async<> load_again(std::string name, Version version, NameUse use);
  Async<bool> probe(std::string name);

  Clock& clock_;
  Faults& faults_;
  Storage& storage_;
  EngineSlots& engine_;
  JournalFile& journal_;
};

}  // namespace dynamod::agent

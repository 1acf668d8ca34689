// The I/O that each phase of a record stands for. It decides nothing: every result goes back to
// adapter_record.h as an event.
#pragma once

#include <string>

#include "agent/adapter_record.h"
#include "agent/copies/engine_slots.h"
#include "agent/journal_file.h"
#include "base/system/faults.h"

namespace dynamod::agent {

// What a record needs to know of a fetched adapter.
[[nodiscard]] Result<event::Content> content_of(const Result<adapter::Fetched>& files);

class Effects {
 public:
  // All outlive the object.
  Effects(Clock& clock, Faults& faults, Storage& storage, EngineSlots& engine, JournalFile& journal)
      : clock_(clock), faults_(faults), storage_(storage), engine_(engine), journal_(journal) {}

  // For every phase but kIdle and kFetching.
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

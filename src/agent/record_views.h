// An adapter's record as the journal, the list and a caller see it. Pure.
#pragma once

#include <optional>
#include <string>

#include "agent/adapter_record.h"
#include "agent/copies/resident_table.h"
#include "agent/storage.h"
#include "protocol/worker/adapter_report.h"

namespace dynamod::agent {

[[nodiscard]] JournalEntry journal_entry(const AdapterRecord& record);
[[nodiscard]] AdapterRecord record_from(JournalEntry entry);

// Whether the record claims its name in the engine.
enum class Occupancy : std::uint8_t { kNone, kPending, kHeld };
[[nodiscard]] Occupancy occupancy_of(const AdapterRecord& record);

// What the engine's slots need to know of it.
[[nodiscard]] Claim claim_of(const AdapterRecord& record, const Storage& storage);

// Whether the list names it among the adapters that the engine serves.
[[nodiscard]] bool is_listed(const AdapterRecord& record);
// Without the progress of a fetch. Nothing if there is nothing to report.
[[nodiscard]] std::optional<worker::AdapterReport> report_of(const std::string& name,
                                                             const AdapterRecord& record);

// The answer to a finished request, except for Outcome::kWasAbsent, which names other adapters.
[[nodiscard]] Reply reply_of(const std::string& name, const Change& change);

// Why an adapter cannot have this name, in the words of a Dynamo worker. `slug_is_taken`: Dynamo's
// discovery could not tell it from another adapter of this engine.
[[nodiscard]] std::optional<Refusal> name_conflict(const std::string& name,
                                                   const std::string& base_model,
                                                   bool slug_is_taken);
// A Dynamo worker would answer for `name` with the weights of `other`, which has the same lora_id.
[[nodiscard]] Refusal id_conflict(const std::string& name, const std::string& other);

}  // namespace dynamod::agent

// Converts an AdapterRecord into its journal entry, its entry in GET /v1/loras and the reply to a
// call. All are derived from the one record, so that they agree. Pure.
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

// Returns which weights the record holds or is loading, for the table of the engine's slots.
[[nodiscard]] Claim claim_of(const AdapterRecord& record, const Storage& storage);

// Whether the list names it among the adapters that the engine serves.
[[nodiscard]] bool is_listed(const AdapterRecord& record);
// Returns the record's entry in the list, or nothing if it has no version, work or failure to
// report. The caller adds the progress of a fetch.
[[nodiscard]] std::optional<worker::AdapterReport> report_of(const std::string& name,
                                                             const AdapterRecord& record);

// Returns the reply to a finished request. It must not be called for Outcome::kWasAbsent, whose
// reply lists the other adapters.
[[nodiscard]] Reply reply_of(const std::string& name, const Change& change);

// Returns why an adapter cannot have this name, worded as a Dynamo worker would, or nothing if it
// can. `slug_is_taken` means that Dynamo's discovery would confuse it with another adapter here.
[[nodiscard]] std::optional<Refusal> name_conflict(const std::string& name,
                                                   const std::string& base_model,
                                                   bool slug_is_taken);
// A Dynamo worker would answer for `name` with the weights of `other`, which has the same lora_id.
[[nodiscard]] Refusal id_conflict(const std::string& name, const std::string& other);

}  // namespace dynamod::agent

// Assembles the part of an agent that manages adapters. Sockets and request forwarding are outside.
//
// The operator's loads arrive at LoraServer and become kept copies, which stay until they are
// unloaded. Adapters runs each through the state machine of adapter_record.h: the Fetcher gets the
// files, and Effects writes the journal and calls the engine through EngineSlots. Requests get
// their adapter from Leases, which loads a missing one as a demand copy that can be evicted.
#pragma once

#include "agent/demand/placement_server.h"
#include "agent/lora_server.h"

namespace dynamod::agent {

class Agent {
 public:
  Agent(const Adapters::Services& services, AdaptersOptions options);

  // Reads the journal and starts polling the engine. It fails if the journal cannot be read, or has
  // the format of a newer release. A damaged journal counts as empty. The copies that it described
  // are then reported without a source, or become spares if their names are versioned.
  [[nodiscard]] Async<> start() { return adapters_.start(); }

  // Call on SIGTERM, while the server still runs. It refuses new requests, waits for those in
  // flight, and ends the holdings streams to gateways.
  Task<> shut_down();
  // Call after the server has stopped: no lease may outlive the agent.
  Task<> stop();

  // Returns the handler of /v1/loras, /health, /metrics and the routes of protocol/placement.
  [[nodiscard]] http::Handler& handler() { return placement_; }

  [[nodiscard]] LeaseSource& leases() { return leases_; }

  [[nodiscard]] Adapters& adapters() { return adapters_; }

  [[nodiscard]] bool is_draining() const { return drain_.is_draining(); }

 private:
  Adapters adapters_;
  Drain drain_;
  Leases leases_;
  HoldingsFeed feed_;
  LoraServer loras_;
  PlacementServer placement_;
};

}  // namespace dynamod::agent

// A plain engine listens on loopback, so that only the agent in its pod can reach its load routes.
// Scrapes then go through the agent. Pure.
//
// With hostNetwork, loopback is the node's. Users with exec or port-forwarding still reach the
// engine.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kinds/graph/graph_component.h"
#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// Whether the component's agent carries requests and its user has not opted out.
[[nodiscard]] bool wants_loopback(const kinds::Component& component);

// Adds --host to the container that `line` was read from, or replaces the user's value. Returns the
// flag as text; "" if nothing had to be changed or could be.
std::string listen_on_loopback(json::object& container, const engines::CommandLine& line);

// Points the prometheus.io annotations that name the engine's port at the agent.
void scrape_through_agent(json::value& pod_template, std::int64_t engine_port);

// What to write where the engine may still listen on other addresses; one sentence or none.
[[nodiscard]] std::vector<std::string> loopback_warnings(const engines::CommandLine& line);

// Replaces the IPv4 wildcard, which is also the engines' default, with --host ::.
void listen_on_ipv6(json::object& container, const engines::CommandLine& line);

}  // namespace dynamod::controllers::graph

// The settings of an operator. cli/services/operator_options.h declares the flags that fill them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/document/json.h"
#include "base/log.h"
#include "install/install_names.h"
#include "install/version.h"

namespace dynamod::cli {

enum class LeaderElect : std::uint8_t { kNo, kYes };

struct OperatorOptions {
  std::string kubeconfig;
  std::string context;
  std::string name_space;          // "" watches all namespaces
  std::string operator_namespace;  // where its lease and webhook Secret live; "" finds it
  ControllerSet controllers = ControllerSet::kModelAndGraph;
  LeaderElect leader_elect = LeaderElect::kYes;
  std::string metrics_bind_address = ":8080";
  std::string health_probe_bind_address = ":8081";
  std::string webhook_bind_address = "0";    // "0" serves none
  std::optional<std::uint16_t> worker_port;  // unset: each pod says
  Duration drain_delay = Duration::zero();   // the webhooks are served this long after SIGTERM
  Duration load_timeout = std::chrono::hours(1);
  Duration unload_timeout = std::chrono::minutes(1);
  Duration list_timeout = std::chrono::seconds(5);
  Duration list_period = std::chrono::seconds(10);
  Duration unload_give_up = std::chrono::minutes(5);
  // Told to the pods of graphs, as Dynamo names them; "" for what there is not.
  std::string nats_server;
  std::string etcd_endpoints;
  std::string model_express_url;
  std::string prometheus_endpoint;
  // How frontends of graphs are reached from outside; without a class they are not.
  std::string ingress_class;
  std::string ingress_host_suffix;
  std::string ingress_tls_secret;
  json::array scrapers;          // These peers may call a frontend behind a gateway with keys.
  bool has_ipv6_pods = false;    // no flag: the Service `kubernetes` has the primary IP family
  bool paces_background = true;  // See WorkQueueOptions::background_period. No flag sets it.
  std::string agent_image = default_image();  // beside plain engines in graphs
  // Its own ServiceAccount, in `operator_namespace`, whose tokens agents accept. "" sends none.
  std::string service_account;
  std::string source_policy;  // a file; "" restricts nothing
  Duration lease_duration = std::chrono::seconds(15);
  Duration renew_deadline = std::chrono::seconds(10);
  Duration retry_period = std::chrono::seconds(2);
  LogLevel log_level = LogLevel::kInfo;
};

}  // namespace dynamod::cli

// The server behind `dynamod ui`: the page's files, and the routes of ui/web/api.ts. It writes
// nothing to the cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "http/handler.h"
#include "ui/dashboard/model_details.h"
#include "ui/dashboard/playground.h"
#include "ui/view/observer.h"

namespace dynamod::dashboard {

// Each holds the view that it sent last, and nothing more however slowly it is read.
inline constexpr std::size_t kStreamsMax = 16;
// JSON may spend six bytes on one of the prompt.
inline constexpr std::size_t kRequestBytesMax = (6 * kPromptBytesMax) + 4096;

struct DashboardOptions {
  std::uint16_t port = 0;  // The dashboard listens on this port.
  std::string token = {};
  std::string api_key = {};  // The playground sends it; "" means none.
  // These are only displayed.
  std::string server = {};
  std::string ns = {};
  std::string version = {};
  view::CommandStyle commands = {};
};

class Dashboard final : public http::Handler {
 public:
  // `observer` outlives the dashboard, and the dashboard the bodies of its responses.
  Dashboard(view::ObserverServices services, view::Observer& observer, DashboardOptions options);

  Task<> stop() { return playground_.stop(); }

  // Never fails: an error becomes a response.
  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  class UpdateBody;

  struct CachedRecords {
    SteadyTime until = {};
    ModelRecords records = {};
  };

  Async<http::Response> route(http::Request request);
  Result<http::Response> stream();
  Async<http::Response> urls();
  Async<http::Response> details(std::string encoded_key);
  Task<ModelRecords> records_of(std::shared_ptr<const kinds::DynamoModel> model);
  Async<http::Response> ask(http::Request request);
  [[nodiscard]] Result<std::shared_ptr<const kinds::DynamoModel>> find_model(
      const kube::ObjectKey& key) const;

  view::ObserverServices services_;
  view::Observer& observer_;
  DashboardOptions options_;
  std::size_t streams_ = 0;
  std::map<std::string, CachedRecords> records_;  // The key is the model's UID and resourceVersion.
  Playground playground_;
};

}  // namespace dynamod::dashboard

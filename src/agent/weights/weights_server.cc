#include "agent/weights/weights_server.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace dynamod::agent {

namespace {

Async<> apply_order(WeightsKeeper* keeper, weights::Order order, weights::Report* report) {
  *report = keeper->apply(std::move(order));
  co_return Result<>();
}

Async<> find_offer(adapter::ModelStore* store, adapter::FileQuery query,
                   adapter::FileOffer* offer) {
  CO_TRY(*offer, co_await store->offer(std::move(query)));
  co_return Result<>();
}

}  // namespace

WeightsServer::WeightsServer(Services services, const Options& options)
    : services_(std::move(services)),
      can_copy_(options.can_copy),
      files_({services_.keeper.store.cache(), services_.offload, services_.metrics, services_.next,
              adapter::ContentKind::kBaseModel},
             std::bind_front(&WeightsServer::offer, this)),
      tasks_(services_.store_loop) {
  for (const weights::Reference& reference : options.references)
    keepers_.emplace_back(services_.keeper, reference, options.hub_root);
}

Async<> WeightsServer::start() {
  return services_.on_store_loop(start_here());
}

Async<> WeightsServer::stop() {
  return services_.on_store_loop(stop_here(true));
}

Async<> WeightsServer::abandon() {
  return services_.on_store_loop(stop_here(false));
}

Async<> WeightsServer::start_here() {
  for (WeightsKeeper& keeper : keepers_) tasks_.spawn("keep " + keeper.name(), keeper.run());
  co_return Result<>();
}

Async<> WeightsServer::stop_here(bool releases_files) {
  adapter::ModelStore& store = services_.keeper.store;
  co_await tasks_.stop();
  if (!releases_files) co_return Result<>();
  auto release = [&cache = store.cache()] -> Result<> {
    for (const std::string& digest : cache.holds().value_or(std::set<std::string>()))
      CHECK_OK(cache.release(digest));
    return {};
  };
  co_return co_await offload(services_.keeper.offload, std::move(release));
}

Async<http::Response> WeightsServer::handle(http::Request request) {
  if (request.method == "GET" && request.path() == weights::kReadyPath) return answer_probe();
  if (request.method == "POST" && request.path() == weights::kOrdersPath)
    return take_order(std::move(request));
  return can_copy_ ? files_.handle(std::move(request)) : services_.next.handle(std::move(request));
}

Async<adapter::FileOffer> WeightsServer::offer(adapter::FileQuery query) {
  adapter::FileOffer found;
  CO_CHECK(co_await services_.on_store_loop(
      find_offer(&services_.keeper.store, std::move(query), &found)));
  co_return found;
}

// The probe is answered on the server's loop, so it never waits for the disk.
Async<http::Response> WeightsServer::answer_probe() {
  const auto waiting = std::ranges::find(keepers_, false, &WeightsKeeper::is_ready);
  if (waiting == keepers_.end()) co_return http::text_response(200, "");
  co_return http::text_response(
      503, fmt::format("see status.weights of DynamoModel {}", waiting->name()));
}

Async<http::Response> WeightsServer::take_order(http::Request request) {
  CO_TRY(const std::string body,
         co_await http::read_all(std::move(request.body), weights::kMessageBytesMax));
  Result<weights::Order> order = weights::parse_order(body);
  if (!order) co_return http::text_response(400, "the order is invalid: " + order.error().message);
  const auto keeper = std::ranges::find(keepers_, order->name, &WeightsKeeper::name);
  if (keeper == keepers_.end())
    co_return http::text_response(400, "--weights does not name that model");
  weights::Report report;
  CO_CHECK(co_await services_.on_store_loop(apply_order(&*keeper, *std::move(order), &report)));
  report.can_copy = can_copy_;
  co_return http::json_response(200, weights::encode_report(report));
}

}  // namespace dynamod::agent

// A load is checked against the catalogue, read by agents, and only then written. So a bad
// checkpoint usually changes no object at all.
#include "gateway/publishing/publisher.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/broadcast.h"
#include "base/count_guard.h"
#include "base/document/json_fields.h"
#include "gateway/publishing/engine_load.h"
#include "gateway/publishing/publication.h"
#include "gateway/requests/errors.h"

namespace dynamod::gateway {

struct Publisher::Submitted {
  Submitted(Executor executor, TrainerCall asked)
      : caller(std::move(executor)), call(std::move(asked)) {}

  const Executor caller;
  const TrainerCall call;
  // Only the caller's thread may use these two members.
  std::optional<CallResult> result;
  Broadcast ended;
};

Publisher::Publisher(const Context& context, SharedState& shared, client::KubeClient& client,
                     http::Transport& agents)
    : context_(context),
      shared_(shared),
      client_(client),
      transport_(agents),
      expiry_(context_, shared, client, shared.options.publish.expiry),
      agents_(context, shared, agents),
      cache_check_(shared.options, client),
      tasks_(context.executor) {}

void Publisher::start() {
  if (shared_.options.publish.expiry > Duration::zero())
    tasks_.spawn("expire published models", expiry_.run());
}

Task<> Publisher::stop() {
  co_await tasks_.stop();
  co_await agents_.stop();
  co_await expiry_.flush();
}

Task<CallResult> Publisher::submit(Executor caller, TrainerCall call) {
  const auto submitted = std::make_shared<Submitted>(std::move(caller), std::move(call));
  net::post(context_.executor,
            [this, submitted] { tasks_.spawn("a trainer's call", serve(submitted)); });
  while (!submitted->result) co_await submitted->ended.wait();
  co_return *std::move(submitted->result);
}

Async<> Publisher::serve(std::shared_ptr<Submitted> submitted) {
  const SteadyTime began = context_.clock.now();
  CallResult result = co_await dispatch(&submitted->call, &usage_[submitted->call.publisher()]);
  report(submitted->call, result, context_.clock.now() - began);
  net::post(submitted->caller, [submitted, result = std::move(result)] mutable {
    submitted->result = std::move(result);
    submitted->ended.notify_all();
  });
  co_return Result<>();
}

Task<CallResult> Publisher::dispatch(const TrainerCall* call, Usage* usage) {
  constexpr Duration kBurst = std::chrono::seconds(1);
  if (usage->calls >= kOpenCallsMax) {
    co_return std::unexpected(ApiError{
        .status = 429,
        .code = "rate_limit_exceeded",
        .message = fmt::format("This publisher has {} calls in progress. Wait for one to end.",
                               kOpenCallsMax),
        .retry_after = kBurst});
  }
  const CountGuard open(usage->calls);
  const SteadyTime now = context_.clock.now();
  usage->paid_at = std::max(usage->paid_at, now - kBurst) + (kBurst / kCallsPerSecondMax);
  if (usage->paid_at > now) co_await context_.clock.sleep_for(usage->paid_at - now);
  if (call->action == Action::kLoad) co_return co_await load(call, usage);
  if (call->action != Action::kUnload) co_return co_await describe(call);
  Publication publication(context_, shared_, client_, *call, now + kCallLimit);
  co_return co_await publication.unload();
}

Task<CallResult> Publisher::load(const TrainerCall* call, Usage* usage) {
  const std::optional<Target> owner = shared_.router.find(call->name);
  const bool is_own = owner && owner->model && owner->model->publisher == call->publisher() &&
                      owner->model->object == published_object(call->name);
  const bool is_free = !owner || (owner->model && owner->model->is_from_folder);
  if (!is_free && !is_own) co_return std::unexpected(name_taken(call->name));
  BasePtr base = is_own && call->base.empty() ? owner->base : nullptr;
  if (!base) {
    CO_TRY(base, choose_base(*call));
  }
  if (!is_own) CO_CHECK(check_room(*call, *usage));
  const CountGuard keeps_workers(base->demand().publications);
  // Only stop() cancels what follows, so the entry needs no guard.
  const auto entry = usage->loading.insert(call->name);
  CallResult result = co_await publish(call, base);
  usage->loading.erase(entry);
  co_return result;
}

Task<CallResult> Publisher::publish(const TrainerCall* call, BasePtr base) {
  const SteadyTime end = context_.clock.now() + kCallLimit;
  Publication publication(context_, shared_, client_, *call, end);
  co_await publication.begin();
  CO_TRY(std::string digest, co_await agents_.digest(call, base, end));
  // Workers that were idle or scaled to zero exist only now.
  CO_CHECK(co_await cache_check_.run(call, base));
  CallResult result = co_await publication.load(base, std::move(digest));
  if (result) co_await agents_.announce(base, publication.replacement());
  co_return result;
}

Task<CallResult> Publisher::describe(const TrainerCall* call) {
  CO_TRY(BasePtr base, choose_base(*call));
  if (call->action == Action::kMetrics) {
    const std::string page = co_await read_engine_load(&tasks_, &transport_, std::move(base));
    co_return json::object{{"page", page}};
  }
  CO_TRY(const json::object settings, co_await agents_.settings(std::move(base)));
  if (call->action == Action::kServerInfo)
    co_return json::object{{"vllm_config", object_in(settings, "vllm_config")}};
  const std::string_view version = text_in(settings, "version");
  if (!version.empty()) co_return json::object{{"version", version}};
  co_return std::unexpected(
      ApiError{501, "unknown_version", "The engine does not state its version."});
}

// If the gateway has only one base model, a tenant may publish on it even without permission to
// send requests to that base model.
std::expected<BasePtr, ApiError> Publisher::choose_base(const TrainerCall& call) const {
  std::vector<BasePtr> bases;
  for (const std::string& name : shared_.router.base_names()) {
    if (BasePtr base = shared_.router.find_base(name)) bases.push_back(std::move(base));
  }
  if (bases.empty()) return std::unexpected(call_unavailable("The gateway has no worker yet"));
  const bool has_several = bases.size() > 1;
  std::erase_if(bases, [&](const BasePtr& base) {
    return (!call.base.empty() && base->name() != call.base) ||
           (has_several && call.tenant && !call.tenant->access.allows_base(base->name()));
  });
  if (bases.size() == 1) return bases.front();
  return std::unexpected(ApiError{
      400, "invalid_request",
      call.base.empty()
          ? "The gateway has several base models. Use a key or a gateway that has only one. A load "
            "can also name one in `base_model_name`."
          : fmt::format("{} is no base model of this gateway. /v1/models lists them.",
                        in_quotes(call.base)),
      "base_model_name"});
}

std::expected<void, ApiError> Publisher::check_room(const TrainerCall& call,
                                                    const Usage& usage) const {
  const std::uint32_t own_limit = call.tenant ? call.tenant->publish->models_max : 0;
  const std::uint32_t limit = own_limit > 0 ? own_limit : shared_.options.publish.models_max;
  std::set<std::string> names(usage.loading.begin(), usage.loading.end());
  for (const ModelPtr& model : shared_.router.published(call.publisher()))
    names.insert(model->name);
  names.insert(call.name);
  if (names.size() <= limit) return {};
  return std::unexpected(
      ApiError{429, "too_many_models",
               fmt::format("This publisher has its limit of {} models. Unload one with "
                           "/v1/unload_lora_adapter, or have {} raised.",
                           limit, own_limit > 0 ? "its `publish.maxModels`" : "--publish-limit")});
}

void Publisher::report(const TrainerCall& call, const CallResult& result, Duration took) {
  if (call.action != Action::kLoad && call.action != Action::kUnload) return;
  const std::string action = call.action == Action::kLoad ? "load" : "unload";
  const char* outcome = "ok";
  if (!result) outcome = result.error().status < 500 ? "refused" : "failed";
  context_.metrics
      .counter("dynamod_gateway_publishing_calls_total",
               "Trainers' calls to load or unload an adapter.",
               {{"call", action}, {"result", outcome}})
      .add();
  context_.log.info("A trainer's call has ended",
                    {{"call", action},
                     {"model", call.name},
                     {"publisher", call.publisher()},
                     {"result", outcome},
                     {result ? "digest" : "error",
                      result ? std::string(text_in(*result, "digest")) : result.error().message},
                     {"duration_ms", std::to_string(took / std::chrono::milliseconds(1))}});
}

}  // namespace dynamod::gateway

// A list has every model that exists from its start to its end exactly once.
#include "gateway/requests/model_list.h"

#include <memory>
#include <utility>

#include "gateway/requests/targets.h"

namespace dynamod::gateway {

namespace {

// About 50 kB, and a few microseconds under the router's lock.
constexpr std::size_t kModelsPerPiece = 400;

// `target.base` is null if the base model has just gone.
std::string model_json(const Target& target, const Tenant* tenant) {
  const ModelPtr& model = target.model;
  json::object object{{"id", target.name()},
                      {"object", "model"},
                      {"created", 0},
                      {"owned_by", "dynamod"},
                      {"parent", nullptr}};
  if (model != nullptr) {
    object["created"] =
        std::chrono::duration_cast<std::chrono::seconds>(model->created.time_since_epoch()).count();
    if (tenant == nullptr || tenant->access.allows_base(model->base))
      object["parent"] = model->base.view();
    if (const std::string digest = target.digest(); !digest.empty()) object["digest"] = digest;
  }
  const std::uint32_t length = target.base ? target.base->max_model_len() : 0;
  if (length > 0) object["max_model_len"] = length;
  return encode_json(json::value(std::move(object)));
}

class ModelListBody final : public http::Body {
 public:
  ModelListBody(const Router& router, TenantPtr tenant)
      : router_(router), tenant_(std::move(tenant)) {
    for (const std::string& name : router_.base_names()) {
      const std::optional<Target> target = router_.find(name);
      if (target && !target->model) add(*target);
    }
  }

  Async<std::optional<std::string>> next() override {
    if (is_complete_) co_return std::nullopt;
    do {
      add_page();
    } while (piece_.empty());
    co_return std::exchange(piece_, {});
  }

 private:
  void add_page() {
    const std::vector<ModelPtr> models = router_.page(last_name_, kModelsPerPiece);
    BasePtr base;
    for (const ModelPtr& model : models) {
      if (!base || base->name() != model->base.view()) base = router_.find_base(model->base.view());
      add({model, base});
    }
    is_complete_ = models.size() < kModelsPerPiece;
    if (is_complete_) {
      piece_ += "]}";
    } else {
      last_name_ = models.back()->name;
    }
  }

  void add(const Target& target) {
    if (!may_use(tenant_.get(), target)) return;
    piece_ += std::exchange(separator_, ",");
    piece_ += model_json(target, tenant_.get());
  }

  const Router& router_;
  TenantPtr tenant_;
  std::string piece_ = R"({"object":"list","data":[)";
  std::string_view separator_;
  std::string last_name_;
  bool is_complete_ = false;
};

}  // namespace

http::Response list_models(const Router& router, TenantPtr tenant) {
  return {.headers = {{"Content-Type", "application/json"}},
          .body = std::make_unique<ModelListBody>(router, std::move(tenant))};
}

http::Response describe_model(const Target& target, const Tenant* tenant) {
  return http::json_response(200, model_json(target, tenant));
}

}  // namespace dynamod::gateway

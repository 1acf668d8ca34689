// The directory is read in place, without a copy in the cache. A file that changes meanwhile fails
// the registry's check of its digest.
#include "cli/adapters/push_command.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "adapter/download/file_limits.h"
#include "adapter/sources/file_source.h"
#include "adapter/sources/oci/oci_source.h"
#include "adapter/sources/oci/push.h"
#include "adapter/verify/inspect.h"
#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/process_doors.h"
#include "cli/adapters/adapter_world.h"
#include "cli/framework/flags.h"
#include "http/server/pour.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kube/selector.h"
#include "protocol/lora/source_terms.h"
#include "ui/check_report.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

std::unexpected<Error> cannot_push(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

Result<lora::SourceUri> parse_push_target(const std::string& text) {
  auto target = lora::parse_source_uri(text);
  if (!target && text.starts_with("oci://")) {
    return cannot_push("the target " + target.error().message);
  }
  if (!target || target->scheme != lora::SourceScheme::kOci) {
    const std::string advice = lora::source_uri_advice(text);
    return cannot_push("the target must be oci://registry/repository[:tag]" +
                       (advice.contains("oci://") ? "; " + advice : ""));
  }
  if (lora::is_content_digest(target->revision)) {
    return cannot_push(
        "the target must not have a digest, which follows from the files: name a tag");
  }
  return target;
}

// Lists the adapter's files and its signature, and hashes them.
Async<adapter::PushContent> read_push_content(adapter::Source* source, std::string directory) {
  adapter::PushContent content{*source, {}, {}};
  content.uri.scheme = lora::SourceScheme::kFile;
  content.uri.path = directory;
  CO_TRY(adapter::Snapshot snapshot, co_await source->look(content.uri));
  if (snapshot.form != adapter::Snapshot::Form::kFiles) {
    co_return cannot_push(directory + " is an archive: unpack it, and push the directory");
  }
  content.files = std::move(snapshot.files);
  if (snapshot.signature) content.files.push_back(*std::move(snapshot.signature));
  for (adapter::SourceFile& file : content.files) {
    CO_CHECK(adapter::check_file_size(file.name, file.size));
    const adapter::ByteRange whole{0, file.size};
    CO_TRY(const adapter::OpenRange opened, co_await source->open(content.uri, file, whole));
    adapter::Sha256 hash;
    const http::Taker take = [&hash](std::string_view bytes) {
      hash.add(bytes);
      return http::Flow::kGoOn;
    };
    CO_CHECK(co_await http::pour(opened.body.get(), take));
    file.sha256 = hash.hex();
  }
  co_return content;
}

// What `dynamod check` prints as DIGEST.
std::string pushed_content_digest(const std::vector<adapter::SourceFile>& files) {
  std::vector<adapter::FileDigest> digests;
  for (const adapter::SourceFile& file : files) {
    if (file.name != adapter::kSignatureName)
      digests.push_back({file.name, file.size, file.sha256});
  }
  return "sha256:" + adapter::content_digest(std::move(digests));
}

Result<adapter::AdapterReport> check_push_content(const adapter::PushContent& content,
                                                  const CheckFlags& flags,
                                                  std::optional<adapter::BaseModel> base) {
  TRY(const adapter::EngineLimits engine, checked_engine(flags));
  const auto weights =
      std::ranges::find(content.files, adapter::kWeightsFile, &adapter::SourceFile::name);
  adapter::Inspector inspector({.engine = engine, .base = std::move(base)});
  auto report = inspector.inspect(content.uri.path, weights->sha256);
  if (!report) return fail(report.error().kind, report_line(report.error().message));
  if (!report->problems.empty()) return cannot_push(report_line(report->problems.front().message));
  return report;
}

// A config often names the base model by its path on the machine that trained the adapter.
Result<std::string> pushed_base_model(const PushFlags& flags, const std::string& configured) {
  if (!flags.base_model.empty()) return flags.base_model;
  const bool is_name = !configured.empty() && configured.find_first_of("/.~") != 0 &&
                       std::ranges::count(configured, '/') <= 1;
  if (is_name) return configured;
  return cannot_push(fmt::format(
      "adapter_config.json names {} as the base model: give the name that the workers serve with "
      "--base-model",
      configured.empty() ? "nothing" : "the path " + report_line(configured)));
}

Result<json::object> pushed_metadata(const PushFlags& flags, const lora::SourceUri& target) {
  std::string name = target.path.substr(target.path.rfind('/') + 1);
  std::ranges::replace(name, '_', '-');
  if (!flags.name.empty()) name = flags.name;
  if (!kube::is_dns_subdomain(name)) {
    return cannot_push(fmt::format(R"("{}" is not the name of an object: choose one of a-z, 0-9, )"
                                   R"("-" and "." with --name)",
                                   report_line(name)));
  }
  json::object metadata{{"name", name}};
  if (flags.namespace_name.empty()) return metadata;
  if (!kube::is_dns_subdomain(flags.namespace_name) || flags.namespace_name.contains('.')) {
    return cannot_push(R"(--namespace must have only a-z, 0-9 and "-")");
  }
  metadata["namespace"] = flags.namespace_name;
  return metadata;
}

Result<json::object> pushed_model(const PushFlags& flags, const lora::SourceUri& pinned,
                                  const adapter::PushContent& content,
                                  const adapter::AdapterReport& report) {
  json::object model{{"apiVersion", fmt::format("{}/v1alpha1", kinds::kGroup)},
                     {"kind", "DynamoModel"}};
  TRY(model["metadata"], pushed_metadata(flags, pinned));
  const std::string name(text_at(model, "metadata.name"));
  json::object& spec = make_object(model, "spec");
  spec["modelName"] = flags.model_name.empty() ? name : flags.model_name;
  TRY(spec["baseModelName"], pushed_base_model(flags, report.config.base_model));
  spec["modelType"] = "lora";
  json::object& source = make_object(spec, "source");
  source["uri"] = adapter::oci_reference(pinned);
  source["digest"] = pushed_content_digest(content.files);
  if (!flags.secret.empty()) make_object(source, "secretRef")["name"] = flags.secret;
  const kube::Verdict verdict = kinds::validate_model_json(model, nullptr);
  if (verdict.problems.empty()) return model;
  return cannot_push("the DynamoModel would not be valid: " + verdict.problems.front().text());
}

Async<> push(AdapterDoors* doors, const PushFlags* flags) {
  CO_TRY(const lora::SourceUri target, parse_push_target(flags->target));
  adapter::FileSource files(*doors->offload);
  std::error_code ignored;
  const std::string directory = std::filesystem::absolute(flags->directory, ignored);
  CO_TRY(const adapter::PushContent content, co_await read_push_content(&files, directory));
  CO_TRY(auto base, co_await read_checked_base(doors, &flags->check));
  CO_TRY(const adapter::AdapterReport report,
         check_push_content(content, flags->check, std::move(base)));
  lora::SourceUri pinned = target;
  pinned.revision = content.manifest_digest();
  CO_TRY(const json::object model, pushed_model(*flags, pinned, content, report));
  for (const std::string& note : report.notes) print_note("Note: " + report_line(note));

  const auto progress = std::make_shared<adapter::Progress>();
  const auto watch = std::make_shared<adapter::Watch>();
  watch->progress = progress;
  adapter::ArtifactPusher pusher(registry_services(*doors), target, progress);
  TaskGroup display(doors->executor);
  const bool is_terminal = ::isatty(STDERR_FILENO) != 0;
  if (is_terminal) display.spawn("progress", show_progress(doors->clock.get(), watch));
  const Result<std::uint64_t> uploaded = co_await pusher.push(content);
  co_await display.stop();
  if (is_terminal) fmt::print(stderr, "\r\x1b[K");
  CO_CHECK(uploaded);
  fmt::print(stderr, "Pushed {} files to {}: uploaded {} of {}\n", content.files.size(),
             adapter::oci_reference(target), size_text(*uploaded),
             size_text(progress->total_bytes));
  co_return write_output(encode_yaml(model));
}

}  // namespace

void add_push_flags(Command& command, PushFlags& flags) {
  // These flags have no environment variables, because they describe one adapter.
  const auto add = [&command](const std::string& name, std::string& target,
                              const char* help) -> Argument& {
    return add_option(command, name, target, help);
  };
  add("directory", flags.directory, "the adapter, with its model.sig if it is signed").require();
  add("target", flags.target, "oci://registry/repository[:tag]").require();
  add("--name", flags.name, "name of the DynamoModel; default: the repository's last part");
  add("-n,--namespace", flags.namespace_name, "its namespace; default: none");
  add("--model-name", flags.model_name, "the name that clients use; default: --name");
  add("--base-model", flags.base_model, "its baseModelName; default: from adapter_config.json");
  add("--secret", flags.secret, "the Secret that workers pull with, as spec.source.secretRef");
  add_engine_flags(command, flags.check);
}

Result<> run_push(const PushFlags& flags, const Env& env) {
  ProcessDoors process(LogLevel::kWarning);
  process.stop.reset();  // a signal ends it the usual way: the tag moves last
  AdapterDoors doors(process.executor, env);
  return run_to_end(process, push(&doors, &flags));
}

}  // namespace dynamod::cli

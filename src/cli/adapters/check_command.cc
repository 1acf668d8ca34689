// Fetches into the cache, with progress on a terminal.
#include "cli/adapters/check_command.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "adapter/cache/scratch_cache.h"
#include "adapter/download/archive.h"
#include "adapter/sources/hub_config.h"
#include "adapter/verify/slot_use.h"
#include "agent/base_config.h"
#include "base/system/process_doors.h"
#include "cli/adapters/adapter_argument.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/check_model.h"
#include "cli/framework/flags.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/lora/trust_bundle.h"
#include "ui/check_report.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr Duration kProgressPeriod = std::chrono::milliseconds(500);

Result<std::string> read_signers(const Files& files, std::string_view flag, const std::string& path,
                                 lora::TrustContent content) {
  auto pem = files.read(path, lora::kTrustBytesMax);
  if (!pem) return std::unexpected(std::move(pem).error().within(flag));
  const auto parsed = lora::parse_trust_bundle(*pem, content);
  if (parsed) return *pem + "\n";
  return fail(Error::Kind::kInvalid, fmt::format("{} {} {}", flag, path, parsed.error().message));
}

// As in spec.source.verify, one of the keys or one of the CAs is enough.
Result<lora::SourceTerms> checked_terms(const CheckFlags& flags, const Files& files) {
  using enum lora::TrustContent;
  if (flags.digest && !lora::is_content_digest(*flags.digest)) {
    return fail(Error::Kind::kInvalid,
                "--digest must be \"sha256:\" and 64 lower-case hexadecimal digits, as DIGEST is");
  }
  lora::SourceTerms terms{.digest = flags.digest.value_or("")};
  std::string keys;
  std::string cas;
  if (flags.public_key_file) {
    TRY(keys, read_signers(files, "--public-key", *flags.public_key_file, kPublicKeys));
  }
  if (flags.ca_file) {
    TRY(cas, read_signers(files, "--certificate-authority", *flags.ca_file, kCertificates));
  }
  if (flags.public_key_file || flags.ca_file) terms.trust = {keys + cas};
  return terms;
}

// An empty value, such as an unset shell variable, must not turn a check off. These flags have no
// environment variables: they describe one adapter.
void add_integrity_flag(Command& command, const std::string& flag,
                        std::optional<std::string>& target, const std::string& help) {
  const auto set = [&target](const std::string& value) {
    target = value;
    return Result<>();
  };
  add_option(command, flag, set, help);
}

// Unless the engine's flags say otherwise, it has the slots that it gets behind a gateway.
void note_slot_cost(const adapter::BaseModel& base, adapter::EngineLimits engine,
                    adapter::AdapterReport& report) {
  if (engine.slots.batch_slots == 0) {
    engine.slots.batch_slots =
        engines::kDefaultBatchSlots + engines::base_model_batch_slots(engine.kind());
  }
  const auto cost = adapter::slot_cost_of(base, engine, report.slot_rank);
  if (!cost || !engines::crowds_kv_cache(*cost)) return;
  report.notes.push_back(
      fmt::format("{}, which may crowd out the KV cache: {}", cost->text(),
                  engines::smaller_slots_advice(adapter::slot_rules_of(engine))));
}

// Only a directory can be a base model. For any other URI, its listing fails as a matter of course.
bool names_directory(const std::string& text) {
  const auto uri = lora::parse_source_uri(text);
  if (!uri || uri->scheme == lora::SourceScheme::kOci) return false;
  std::error_code ignored;
  return text.starts_with("file:") ? std::filesystem::is_directory(uri->path, ignored)
                                   : !adapter::is_archive_name(uri->path);
}

// Returns what to add to the error of a URI that has no usable adapter.
std::string base_model_remark(const CheckFlags& flags, const Result<bool>& is_base_model) {
  if (is_base_model.value_or(false)) {
    return "; it is a base model or a merged model, and is checked as one only without "
           "--max-lora-rank and the --engine flags";
  }
  if (is_base_model || flags.is_about_adapter) return "";
  const Error& error = is_base_model.error();
  const bool may_hide_model = adapter::is_worth_a_try(error) ||
                              (error.kind != Error::Kind::kNotFound && names_directory(flags.uri));
  return may_hide_model ? "; it could not be checked as a base model: " + error.message : "";
}

Async<adapter::BaseModel> read_hub_base(AdapterDoors* doors, std::string name) {
  const adapter::HubAccess access = adapter::hub_access(doors->env, *doors->files);
  const adapter::HubRevision model{name};
  const Result<std::string> cached = adapter::read_cached_config(*doors->files, access, model);
  if (cached) {
    CO_TRY(adapter::BaseModel base, adapter::parse_base_config(*cached, name));
    base.chat_template = adapter::read_cached_template(*doors->files, access, model);
    co_return base;
  }
  CO_TRY(const std::string text,
         co_await adapter::download_config(doors->hub.get(), doors->clock.get(), access, model));
  CO_TRY(adapter::BaseModel base, adapter::parse_base_config(text, name));
  base.chat_template =
      co_await adapter::download_template(doors->hub.get(), doors->clock.get(), access, model);
  co_return base;
}

Async<> check(AdapterDoors* doors, const CheckFlags* flags) {
  CO_TRY(const std::optional<adapter::BaseModel> base, co_await read_checked_base(doors, flags));
  CO_TRY(const adapter::EngineLimits engine, checked_engine(*flags));
  CO_TRY(const lora::SourceTerms terms, checked_terms(*flags, *doors->files));
  adapter::CacheOptions cache = prepare_cache(flags->cache, doors->env);
  // A copy of a local directory would save no download.
  adapter::ScratchCache scratch;
  if (flags->uri.starts_with("file:")) {
    CO_TRY(cache.root, scratch.make_in(cache.root));
  }
  adapter::Store store(doors->services(), make_sources(*doors),
                       {.cache = std::move(cache), .expected = {.engine = engine, .base = base}});
  CO_CHECK(store.open());
  TaskGroup progress(doors->executor);
  const auto watch = std::make_shared<adapter::Watch>();
  const bool is_terminal = ::isatty(STDERR_FILENO) != 0;
  if (is_terminal) progress.spawn("progress", show_progress(doors->clock.get(), watch));
  const adapter::Pin pin{.terms = terms};
  Result<adapter::Fetched> fetched = co_await store.fetch(flags->uri, pin, watch);
  co_await progress.stop();
  if (is_terminal) fmt::print(stderr, "\r\x1b[K");
  co_await store.stop();
  const bool is_json = flags->output == "json";
  if (!fetched) {
    using enum Error::Kind;
    const Error::Kind kind = fetched.error().kind;
    if (!base && (kind == kInvalid || kind == kNotFound || !lora::parse_source_uri(flags->uri))) {
      const Result<bool> is_base_model = co_await has_base_model(doors, flags);
      if (is_base_model.value_or(false) && !flags->is_about_adapter)
        co_return co_await check_base_model(doors, flags, terms);
      fetched.error().message += base_model_remark(*flags, is_base_model);
    }
    if (is_json) fmt::print("{}\n", check_json(flags->uri, fetched.error()));
    co_return fail(fetched.error().kind, report_line(fetched.error().message));
  }
  if (base) note_slot_cost(*base, engine, fetched->report);
  if (!terms.trust.empty() && !adapter::breaks_integrity(fetched->report.problems)) {
    fetched->report.notes.emplace_back("model.sig is valid, and from a trusted signer");
  }
  if (is_json) fmt::print("{}\n", check_json(flags->uri, *fetched));
  if (!is_json) (void)write_text(check_table(flags->uri, *fetched));
  if (fetched->report.problems.empty()) co_return Result<>();
  co_return fail(Error::Kind::kInvalid, report_line(fetched->report.problems.front().message));
}

}  // namespace

Async<> show_progress(Clock* clock, std::shared_ptr<adapter::Watch> watch) {
  for (;;) {
    co_await clock->sleep_for(kProgressPeriod);
    const auto progress = watch->progress.load();
    if (!progress || progress->total_bytes == 0) continue;
    const std::uint64_t done = progress->done_bytes;
    const std::uint64_t total = progress->total_bytes;
    fmt::print(stderr, "\r\x1b[K{} of {} ({} %)", size_text(done), size_text(total),
               done * 100 / total);
  }
}

Async<std::optional<adapter::BaseModel>> read_checked_base(AdapterDoors* doors,
                                                           const CheckFlags* flags) {
  const std::string& text = flags->base_dir;
  const std::string name = text.starts_with("hf://") ? text.substr(5) : text;
  const std::vector<agent::BasePlace> places = agent::base_places(name, name);
  const bool is_hub_name = name.contains('/') && !name.ends_with(".json") && !places.empty() &&
                           places.front().kind == agent::BasePlace::Kind::kRepository;
  std::error_code ignored;
  if (!is_hub_name || std::filesystem::exists(text, ignored)) co_return read_base(text);
  Result<adapter::BaseModel> base = co_await read_hub_base(doors, name);
  if (base) co_return std::optional(*std::move(base));
  co_return std::unexpected(std::move(base).error().within(
      fmt::format("the base model {} is no directory, and cannot be read from the hub", name)));
}

Result<adapter::EngineLimits> checked_engine(const CheckFlags& flags) {
  adapter::EngineLimits engine{.rank_max = flags.rank_max};
  engine.loader = adapter::loader_of(engines::find_engine(flags.engine)->kind);
  auto slots = engines::parse_slot_settings(flags.engine_flags, engine.kind());
  if (!slots) return std::unexpected(std::move(slots).error().within("--engine-flags"));
  engine.slots = *std::move(slots);
  if (engine.rank_max == 0) engine.rank_max = engine.slots.rank;
  if (flags.engine_version.empty()) return engine;
  engine.version = engines::parse_engine_version(flags.engine_version);
  if (!engine.version)
    return fail(Error::Kind::kInvalid, "--engine-version is no version: write it as 0.36 or 0.36.0");
  return engine;
}

void add_engine_flags(Command& command, CheckFlags& flags) {
  const auto note_given = [&flags] { flags.is_about_adapter = true; };
  add_flag(command, "base", flags.base_dir,
           "hub name, directory or config.json of the base model, to check the adapter's shapes "
           "and chat template against")
      .then(note_given);
  add_flag(command, "engine", flags.engine,
           "the engine whose rules apply; dynamo and mock have those of vllm")
      .one_of(engines::engine_names())
      .then(note_given);
  add_flag(command, "engine-version", flags.engine_version,
           "version of vLLM or SGLang; default: 0.31 or 0.5")
      .then(note_given);
  add_flag(command, "max-lora-rank", flags.rank_max, "the engine's rank limit; 0 is unknown")
      .then(note_given);
  add_flag(command, "engine-flags", flags.engine_flags,
           "the engine's flags in one word, such as \"-tp 8 --lora-target-modules o_proj\"; they "
           "decide what its slots cost and hold")
      .then(note_given);
}

void add_check_flags(Command& command, CheckFlags& flags) {
  add_option(command, "uri", flags.uri,
                  "a local path, or a URI with s3://, hf://, oci://, gs://, az:// or https://")
      .then([&flags] { flags.uri = uri_of_argument(flags.uri); })
      .require();
  add_engine_flags(command, flags);
  add_integrity_flag(command, "--digest", flags.digest,
                     "require this content: the DIGEST of an earlier check");
  add_integrity_flag(command, "--public-key", flags.public_key_file,
                     "PEM file; require a signature, model.sig, from one of its keys");
  add_integrity_flag(command, "--certificate-authority", flags.ca_file,
                     "PEM file; require a signature with a certificate from one of its CAs");
  add_option(command, "-o,--output", flags.output, "table or json")
      .one_of({"table", "json"});
  add_cache_flags(command, flags.cache);
}

Result<> run_check(const CheckFlags& flags, const Env& env) {
  ProcessDoors process(LogLevel::kWarning);
  process.stop.reset();  // a signal ends it the usual way: the cache is safe to kill
  AdapterDoors doors(process.executor, env);
  return run_to_end(process, check(&doors, &flags));
}

}  // namespace dynamod::cli

// The second part of the precompiled header, after src/pch.h: the headers of the lowest layers, and
// uses of the templates that most sources instantiate. Nothing calls these functions, and no source
// needs this file to compile. A change to a header named here compiles everything again.
#pragma once

#include "base/async.h"
#include "base/broadcast.h"
#include "base/context.h"
#include "base/document/json_fields.h"
#include "base/notifier.h"
#include "base/system/env.h"
#include "base/system/files.h"
#include "base/system/offload.h"
#include "base/task_group.h"
#include "base/with_timeout.h"
#include "http/handler.h"
#include "http/transport.h"
#include "kube/client/kube_client.h"
#include "kube/condition.h"
#include "kube/pod.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"
#include "kube/runtime/informer.h"
#include "kube/service.h"
#include "pch.h"

// GCC keeps no instantiations in a precompiled header, and would repeat these in every source.
#ifdef __clang__
namespace dynamod::precompiled {

template <class T>
void use_value(T& value) {
  T copy = value;
  copy = value;
  T moved = std::move(copy);
  value = std::move(moved);
  value = T();
}

template <class T>
Async<T> use_coroutine(Async<T> other) {
  CO_TRY(T value, co_await std::move(other));
  co_return value;
}

template <class T>
void use_type(T& value) {
  use_value(value);
  std::optional<T> optional = value;
  optional = optional.value_or(*optional);
  use_value(optional);
  Result<T> result = value;
  use_value(result);
  std::vector<T> vector{value};
  vector.reserve(vector.size());
  vector.push_back(value);
  vector.push_back(T());
  use_value(vector);
  for (const T& item : std::as_const(vector)) value = item;
  for (const T& item : vector) value = item;
  auto shared = std::make_shared<const T>(T());
  use_value(shared);
  (void)use_coroutine<T>({});
}

template <class Map>
void use_map(Map& map, const std::string& key) {
  map = {{key, key}};
  map[key] = map[std::string()];
  map.emplace(key, key);
  if (map.contains(key) && map.find(key) != map.end()) map.erase(key);
  for (const auto& entry : std::as_const(map)) map.at(key) = entry.second;
  use_value(map);
}

template <class Set>
void use_set(Set& set, const std::string& key) {
  set = {key};
  set.insert(key);
  set.insert(std::string());
  if (set.contains(key)) set.erase(key);
  use_value(set);
}

template <class T>
void use_printable(const T& value) {
  (void)fmt::format("{}", value);
  (void)fmt::format("{}{}", value, value);
#ifdef DYNAMOD_UNIT_TESTS
  EXPECT_EQ(value, value) << value;
#endif
}

template <class... T>
void use_types(T... values) {
  (use_type(values), ...);
}

template <class... T>
void use_printables(T... values) {
  (use_printable(values), ...);
}

inline Task<> use_task(Task<> other) {
  co_await std::move(other);
}

inline Async<> use_async(Async<> other) {
  CO_CHECK(co_await std::move(other));
  co_return Result<>();
}

inline void use_text(std::string& text, std::string_view view, std::vector<std::string>& words) {
  text = text + text + "" + text + ("" + text) + ("" + std::string(view)) + (text + "") + ' ';
  text = view;
  text += view;
  text += text.substr(text.find(view), view.find_first_of(view));
  if (text == view || text == "" || text < words[0] || text.starts_with(view) ||
      view.ends_with(view))
    text.resize(1);
  std::ranges::sort(words);
  words.emplace_back(view);
  words.insert(words.end(), words.begin(), words.end());
  words.erase(std::ranges::find(words, text));
  text = fmt::format("{}{}", fmt::join(words, view), text.c_str());
#ifdef DYNAMOD_UNIT_TESTS
  EXPECT_THAT(text, ::testing::HasSubstr(""));
  EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr("")));
  EXPECT_THAT(text, ::testing::StartsWith(""));
  EXPECT_THAT(words, ::testing::IsEmpty());
  EXPECT_THAT(words, ::testing::ElementsAre(""));
  EXPECT_THAT(words, ::testing::ElementsAre("", ""));
  EXPECT_THAT(words, ::testing::ElementsAre(::testing::HasSubstr("")));
  EXPECT_EQ(words, words);
#endif
}

inline void use_operations(Clock& clock) {
  (void)use_coroutine<bool>({});
  (void)with_timeout(clock, {}, "", use_async({}));
  (void)with_timeout(clock, {}, "", use_coroutine<http::Response>({}));
  (void)with_timeout(clock, {}, "", use_coroutine<std::optional<std::string>>({}));
  (void)with_timeout(clock, {}, "", use_coroutine<std::string>({}));
  (void)with_timeout(clock, {}, "", use_coroutine<std::size_t>({}));
}

inline void use_pods(runtime::InformerServices services) {
  runtime::Informer<kube::Pod> pods(services, {});
  pods.add_index("", {});
  pods.on_change({});
  for (const auto& pod : pods.all()) (void)kube::from_json<kube::Pod>(kube::to_json(*pod));
}

inline void use_all(const std::string& key) {
  use_types(key, std::string_view(), 0, std::int64_t(), std::size_t(), Duration(), json::value(),
            json::object(), kube::Pod(), kube::ObjectKey(), kube::Condition(), kube::Problem(),
            Url(), WallTime());
  use_printables(key, std::string_view(), 0, 0U, std::int64_t(), std::size_t(), 0.0, false, ' ');
  std::map<std::string, std::string> map;
  use_map(map, key);
  std::map<std::string, std::string, std::less<>> transparent_map;
  use_map(transparent_map, key);
  std::set<std::string> set;
  use_set(set, key);
  std::set<std::string, std::less<>> transparent_set;
  use_set(transparent_set, key);
  std::function<void()> function;
  use_value(function);
}

}  // namespace dynamod::precompiled
#endif

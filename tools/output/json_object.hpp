#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include <nlohmann/json_fwd.hpp>

namespace bowline::tools {

/// A command's result, as one line of ASCII without the newline. Readers select lines by the field `kind`, which is
/// added at the end. A result has no field `event`, because scripts tell it from the events by that.
std::string json_summary(const nlohmann::ordered_json& fields);
/// The same for an event, whose `kind` repeats the text in its field `event`.
std::string json_event(const nlohmann::ordered_json& fields);

/// A JSON object that a command prints. It keeps the JSON library out of the sources with message loops, where
/// optimizing the library would take as long as compiling all the rest.
class JsonObject {
public:
    /// Refers to a text or an object without copying it, so it is only for arguments.
    struct Field {
        Field(const char* field, std::unsigned_integral auto number) : name(field), value(std::uint64_t{number}) {}
        Field(const char* field, std::signed_integral auto number) : name(field), value(std::int64_t{number}) {}
        Field(const char* field, bool flag) : name(field), value(flag) {}
        Field(const char* field, double number) : name(field), value(number) {}
        Field(const char* field, const char* text) : name(field), value(std::string_view(text)) {}
        Field(const char* field, std::string_view text) : name(field), value(text) {}
        Field(const char* field, const JsonObject& object) : name(field), value(&object) {}

        const char* name;
        std::variant<std::uint64_t, std::int64_t, bool, double, std::string_view, const JsonObject*> value;
    };

    JsonObject(std::initializer_list<Field> fields);
    ~JsonObject();

    void add(const Field& field);

    /// See json_summary() and json_event(). as_kind() is for any other kind of line.
    [[nodiscard]] std::string as_summary() const;
    [[nodiscard]] std::string as_event() const;
    [[nodiscard]] std::string as_kind(const char* kind) const;

private:
    std::unique_ptr<nlohmann::ordered_json> json_;
};

}  // namespace bowline::tools

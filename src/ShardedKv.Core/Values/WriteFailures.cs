using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv.Core.Values;

/// <summary>Finds the member that cannot be written, such as a getter that throws or an array without a value.
/// System.Text.Json names the place only in its own exceptions.</summary>
internal static class WriteFailures
{
    /// <returns>Such as <c>.Lines[].Price</c>. It is empty if the fault lies in the value itself.</returns>
    public static string PathIn(object value, JsonSerializerOptions options)
    {
        foreach (var (step, read) in PartsOf(value, options))
        {
            object? part = null;
            try
            {
                if ((part = read()) is not null && options.TryGetTypeInfo(part.GetType(), out var info))
                {
                    JsonSerializer.Serialize(Stream.Null, part, info);
                }
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // A cycle would be followed for ever, and it is not what has failed first.
                return part is null || failure is JsonException ? step : step + PathIn(part, options);
            }
        }

        return "";
    }

    private static IEnumerable<(string Step, Func<object?> Read)> PartsOf(
        object value, JsonSerializerOptions options) =>
        value is IList or IDictionary && value is not ValueType
            ? ((value as IDictionary)?.Values ?? (IEnumerable)value).Cast<object?>()
                .Select(element => ("[]", (Func<object?>)(() => element)))
            : (options.TryGetTypeInfo(value.GetType(), out var info) ? info.Properties : [])
                .Where(property => property.Get is not null)
                .Select(property => ($".{NameOf(property)}", (Func<object?>)(() => property.Get!(value))));

    private static string NameOf(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
}

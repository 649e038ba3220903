using System.Text.Json;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Data;

/// <summary>Says how an edited JSON value differs from the stored one, so that its editor notices a slip. The
/// application's lookups fail for a value that it cannot deserialize.</summary>
internal static class JsonChanges
{
    private const int NamedMax = 12;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 256 };

    /// <returns>Why the bytes are not JSON; null if they are.</returns>
    public static string? FaultOf(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            JsonDocument.Parse(bytes, Options).Dispose();
            return System.Text.Unicode.Utf8.IsValid(bytes.Span) ? null : "it is not UTF-8";
        }
        catch (JsonException invalid)
        {
            return $"see line {invalid.LineNumber + 1}, byte {invalid.BytePositionInLine + 1}";
        }
    }

    /// <summary>Both must be JSON. Each change gets a line.</summary>
    /// <param name="onlyTypes">The old value is another one, which only shows what the collection's values are like.
    /// </param>
    public static string Describe(ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after, bool onlyTypes)
    {
        using JsonDocument old = JsonDocument.Parse(before, Options), next = JsonDocument.Parse(after, Options);
        var changes = Compare("", old.RootElement, next.RootElement).Where(change => change.IsOfType || !onlyTypes)
            .OrderByDescending(change => change.IsOfType).Select(change => change.Line).ToList();
        return string.Concat(changes.Take(NamedMax).Select(line => $"\n- {line}"))
            + (changes.Count > NamedMax ? $"\n- and {changes.Count - NamedMax} more" : "");
    }

    private static IEnumerable<(string Line, bool IsOfType)> Compare(string path, JsonElement? old, JsonElement? next)
    {
        if (old is { ValueKind: JsonValueKind.Object } one && next is { ValueKind: JsonValueKind.Object } other)
        {
            var (before, after) = (MembersOf(one), MembersOf(other));
            return before.Keys.Union(after.Keys).SelectMany(name => Compare(
                path.Length == 0 ? name : $"{path}.{name}", before.GetValueOrDefault(name),
                after.GetValueOrDefault(name)));
        }

        var named = path.Length == 0 ? "the value" : QuotedText.Excerpt(path);

        // Any string may follow one that has no special form.
        var changesType = TypeOf(old) is { } type && TypeOf(next) != type
            && !(IsPlainString(old) && next?.ValueKind == JsonValueKind.String);
        return old is { } was && next is { } now && JsonElement.DeepEquals(was, now) ? [] :
        [
            changesType
                ? ($"{named} is {TypeOf(next) ?? Shown(next)} instead of {TypeOf(old)}. The application may fail on "
                    + "that.", true)
                : ($"{named}: {Shown(old)} becomes {Shown(next)}", false),
        ];
    }

    private static Dictionary<string, JsonElement?> MembersOf(JsonElement json) => json.EnumerateObject()
        .GroupBy(member => member.Name).ToDictionary(same => same.Key, same => (JsonElement?)same.Last().Value);

    private static string Shown(JsonElement? json) =>
        json is { } there ? QuotedText.Excerpt(there.GetRawText()) : "absent";

    private static bool IsPlainString(JsonElement? json) =>
        json is { ValueKind: JsonValueKind.String } text && !text.TryGetDateTimeOffset(out _)
            && !text.TryGetGuid(out _);

    private static string? TypeOf(JsonElement? json) => json?.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "a list",
        JsonValueKind.String when json.Value.TryGetDateTimeOffset(out _) => "a date",
        JsonValueKind.String when json.Value.TryGetGuid(out _) => "a GUID",
        JsonValueKind.String => "a string",
        JsonValueKind.Number => "a number",
        JsonValueKind.True or JsonValueKind.False => "a bool",
        _ => null,
    };
}

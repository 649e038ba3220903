using System.Text.Json;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.Data;

/// <summary>Makes the conditions of a query from the text of a request.</summary>
internal static class TextConditions
{
    private const string Any = "any";

    private const string Form =
        "Write 'where' as a JSON list of conditions, such as "
        + """[{"index":"tags","is":"a"},{"index":"author","any":["b","c"]}]. """
        + "Each has an index, and one or more of is, any, prefix, from and to.";

    /// <summary>The values of an index that meet the bounds which are given. Without any, these are all with a field.
    /// </summary>
    /// <param name="textOf">Returns the bound with a name; null if it is not given.</param>
    /// <exception cref="ArgumentException">A bound is no field of the index.</exception>
    public static FieldCondition Of(StoredIndex index, Func<string, string?> textOf)
    {
        var shape = IndexShape.Of(index);
        FieldCondition?[] given =
        [
            Read(QueryNames.Is, field => field.IsWhole ? shape.Is(new(field.Bytes, field.HasNull)) : BeginsWith(field)),
            Read(QueryNames.Prefix, BeginsWith),
            Read(QueryNames.From, field => shape.Between(field.Bytes, null, field.HasNull)),
            Read(QueryNames.To, field => shape.Between([], KeyRange.EndOf(field.Bytes), field.HasNull)),
        ];
        return given.OfType<FieldCondition>().DefaultIfEmpty(shape.Between([], null))
            .Aggregate((one, other) => one.Join(other) ?? shape.IsAnyOf([]));

        FieldCondition? Read(string name, Func<ParsedField, FieldCondition> make) =>
            textOf(name) is { } text ? make(FieldText.Parse(index, text, isBeginning: name == QueryNames.Prefix))
                : null;

        // Unlike a program's query, it works with an index that has yet to get its nulls.
        FieldCondition BeginsWith(ParsedField start) =>
            shape.Between(start.Bytes, KeyRange.EndOf(start.Bytes), start.HasNull) with { NamesFields = true };
    }

    /// <summary>Reads a JSON list of conditions.</summary>
    /// <exception cref="ArgumentException">The text is no such list.</exception>
    public static List<FieldCondition> Read(string where, Func<string, StoredIndex> indexOf)
    {
        try
        {
            using var json = JsonDocument.Parse(where, new() { AllowDuplicateProperties = false });
            return [.. json.RootElement.EnumerateArray().SelectMany(condition => Read(condition, indexOf))];
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw new ArgumentException(Form, failure);
        }
    }

    private static IEnumerable<FieldCondition> Read(JsonElement condition, Func<string, StoredIndex> indexOf)
    {
        var members = condition.EnumerateObject().ToDictionary(member => member.Name, member => member.Value);
        if (!members.Remove(QueryNames.Index, out var name) || members.Count == 0
            || members.Any(member =>
                member.Key is not (QueryNames.Is or Any or QueryNames.Prefix or QueryNames.From or QueryNames.To)
                || (member.Value.ValueKind == JsonValueKind.Null && member.Key != QueryNames.Is)))
        {
            throw new ArgumentException(Form);
        }

        var index = indexOf(name.GetString() ?? "");
        if (members.Remove(Any, out var any))
        {
            yield return IndexShape.Of(index).IsAnyOf(any.EnumerateArray().Select(field => WholeField(index, field)));
        }

        if (members.TryGetValue(QueryNames.Is, out var only) && only.ValueKind == JsonValueKind.Null)
        {
            members.Remove(QueryNames.Is);
            yield return IndexShape.Of(index).IsNull();
        }

        if (members.Count > 0)
        {
            yield return Of(index, bound => members.TryGetValue(bound, out var field) ? TextOf(index, field) : null);
        }
    }

    private static EncodedField WholeField(StoredIndex index, JsonElement field) =>
        TextOf(index, field) is not { } text ? EncodedField.None
        : FieldText.Parse(index, text) is { IsWhole: true } whole ? new(whole.Bytes, whole.HasNull)
        : throw new ArgumentException($"'{Any}' takes a list of whole fields of '{index.Name}'.");

    private static string? TextOf(StoredIndex index, JsonElement field) =>
        field.ValueKind == JsonValueKind.Object || (field.ValueKind == JsonValueKind.Array && !index.IsOfTuples)
            ? throw new ArgumentException(
                $"A field of '{index.Name}' is no list or object. To ask for one of several fields, use '{Any}'.")
            : FieldText.TextOf(field);
}

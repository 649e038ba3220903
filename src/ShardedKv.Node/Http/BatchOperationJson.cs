using System.Text.Json;
using ShardedKv.Core.Requests;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http;

/// <summary>One operation in the JSON of a batch or a transaction.</summary>
internal static class BatchOperationJson
{
    private static readonly (OperandKinds Operand, string[] Names)[] Fields =
    [
        (OperandKinds.Value, ["value", "value64"]),
        (OperandKinds.Number, ["by"]),
        (OperandKinds.Condition, ["ifRevision", "ifValue", "ifValue64", "ifAbsent", "ifPresent"]),
        (OperandKinds.Expiry, ["expiresAfterMs"]),
    ];

    /// <exception cref="FormatException">It is none.</exception>
    public static KvRequest Read(JsonFields fields) => ReadAsWritten(fields) switch
    {
        CompareAndDelete { Condition: IfPresent } delete => new Delete(delete.Key),
        var operation => operation,
    };

    /// <summary>Also keeps a condition that makes no difference to the store.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static KvRequest ReadAsWritten(JsonFields fields)
    {
        fields.MustBeObject();
        var op = fields.Element.TryGetProperty("op", out var name) && name.ValueKind == JsonValueKind.String
            ? name.GetString()!
            : throw fields.Wrong($"has no op; the valid ops are {KeyOperations.Names}");
        var type = KeyOperations.Find(op)
            ?? throw fields.Wrong($"has the unknown op '{Excerpt(op)}'; the valid ops are {KeyOperations.Names}");
        var takes = (KeyOperations.ConditionalOf(type) ?? type).Takes;
        var own = Fields.Where(field => takes.HasFlag(field.Operand)).SelectMany(field => field.Names);
        fields.MustHaveOnly(op, ["key", "key64", .. own], "op");
        var key = fields.Key();
        var condition = takes.HasFlag(OperandKinds.Condition) ? Condition(fields) : null;
        return KeyOperations.Create(type, key, new Operands(
            takes.HasFlag(OperandKinds.Value) ? fields.Value() : default,
            condition,
            takes.HasFlag(OperandKinds.Expiry) ? fields.ExpiresAfter() : null,
            takes.HasFlag(OperandKinds.Number) ? fields.Number("by") ?? 1 : 0));
    }

    /// <returns>Null: it has none.</returns>
    /// <exception cref="FormatException">It has several, or one that is none.</exception>
    public static Condition? Condition(JsonFields fields)
    {
        Condition? revision = fields.Number("ifRevision") is { } number ? new IfRevision(new Revision(number)) : null;
        Condition? value = fields.Bytes("ifValue") is { } bytes ? new IfValue(bytes) : null;
        return (revision, value, MustBePresent(fields)) switch
        {
            (null, null, null) => null,
            (null, null, true) => new IfPresent(),
            (null, null, false) => new IfAbsent(),

            // Only a key that is present has a revision or a value, so saying so adds nothing.
            (_, null, not false) => revision,
            (null, _, not false) => value,
            _ => throw fields.Wrong("has more than one condition"),
        };
    }

    /// <summary><c>"ifAbsent":false</c> means the same as <c>"ifPresent":true</c>, and the other way round.</summary>
    /// <returns>Null: neither is given.</returns>
    private static bool? MustBePresent(JsonFields fields)
    {
        var (present, absent) = (fields.Flag("ifPresent"), fields.Flag("ifAbsent"));
        return present is not null && present == absent
            ? throw fields.Wrong("has more than one condition: ifPresent and ifAbsent contradict each other")
            : present ?? !absent;
    }
}

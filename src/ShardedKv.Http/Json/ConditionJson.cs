using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>The members by which an operation or a comparison states its condition.</summary>
internal interface IConditionFields
{
    long? IfRevision { get; set; }

    Utf8Text? IfValue { get; set; }

    Base64Bytes? IfValue64 { get; set; }

    bool? IfAbsent { get; set; }

    bool? IfPresent { get; set; }
}

/// <summary>Converts between a condition and its members in JSON.</summary>
internal static class ConditionJson
{
    /// <param name="condition">Null sets no member.</param>
    public static T With<T>(T document, Condition? condition)
        where T : class, IConditionFields
    {
        switch (condition)
        {
            case null:
                break;
            case IfRevision at:
                document.IfRevision = at.Revision.Value;
                break;
            case IfValue expected:
                document.IfValue64 = new Base64Bytes(expected.Value);
                break;
            case IfAbsent:
                document.IfAbsent = true;
                break;
            case IfPresent:
                document.IfPresent = true;
                break;
            default:
                throw new ArgumentException($"JSON cannot express the condition {condition}.", nameof(condition));
        }

        return document;
    }

    /// <returns>Null if the document has no condition.</returns>
    /// <exception cref="FormatException">It has several.</exception>
    public static Condition? Read(IConditionFields document, JsonFields fields)
    {
        Condition? revision = document.IfRevision is { } number ? new IfRevision(new Revision(number)) : null;
        Condition? value = BytesJson.Join(document.IfValue, document.IfValue64) is { } bytes
            ? new IfValue(bytes)
            : null;
        return (revision, value, MustBePresent(document, fields)) switch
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
    /// <returns>Null if neither is given.</returns>
    private static bool? MustBePresent(IConditionFields document, JsonFields fields) =>
        document.IfPresent is not null && document.IfPresent == document.IfAbsent
            ? throw fields.Wrong("has more than one condition: ifPresent and ifAbsent contradict each other")
            : document.IfPresent ?? !document.IfAbsent;
}

using System.Globalization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary>The write of a key that a method, an op and a condition mean together.</summary>
internal static class KvWrites
{
    /// <returns>Null if they name no write, as <c>op=offset</c> does.</returns>
    public static RequestType? TypeOf(string method, string? op) => (method, op) switch
    {
        ("PUT", null) => RequestTypes.Put,
        ("DELETE", null) => RequestTypes.Delete,
        ("POST", _) when KeyOperations.Find(op) is { } type && KeyOperations.Posted.Contains(type) => type,
        _ => null,
    };

    public static bool HasBody(string method, string? op) =>
        TypeOf(method, op)?.Has(OperandKinds.Value | OperandKinds.Number) ?? false;

    /// <param name="method">With the query's op, it names a write.</param>
    /// <param name="value">The body.</param>
    /// <returns>Null: the body is no number to add.</returns>
    public static KvWrite? Of(
        string method, in RequestQuery query, Key key, Condition? condition, ReadOnlyMemory<byte> value)
    {
        var type = TypeOf(method, query.Op)!;
        var number = 1L;
        if (type.Has(OperandKinds.Number) && !value.IsEmpty
            && !long.TryParse(value.Span, NumberStyles.Integer, CultureInfo.InvariantCulture, out number))
        {
            return null;
        }

        var operands = new Operands(value, condition, query.ExpiresAfter?.After, number);
        return (KvWrite)KeyOperations.CreateSimplest(type, key, operands);
    }
}

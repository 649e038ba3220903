using System.Globalization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary>The write of a key that a method, an op and a condition mean together.</summary>
internal static class KvWrites
{
    public static bool HasBody(string method, string? op) => method != "DELETE" && op is not ("expire" or "offset");

    /// <param name="value">The body.</param>
    /// <returns>Null: the body is no number to add.</returns>
    public static KvWrite? Of(string method, in RequestTarget target, Key key, Condition? condition, ReadOnlyMemory<byte> value)
    {
        var after = target.ExpiresAfter?.After;
        return (method, target.Op, condition) switch
        {
            ("DELETE", _, null or IfPresent) => new Delete(key),
            ("DELETE", _, _) => new CompareAndDelete(key, condition),
            (_, "expire", _) => new Expire(key, after),
            (_, "append", _) => new Append(key, value),
            (_, "puthash", _) => new PutHash(key, value),
            (_, "increment", _) => value.IsEmpty ? new Increment(key)
                : long.TryParse(value.Span, NumberStyles.Integer, CultureInfo.InvariantCulture, out var by) ? new Increment(key, by)
                : null,
            (_, _, null) => new Put(key, value) { ExpiresAfter = after },
            _ => new CompareAndSet(key, condition, value) { ExpiresAfter = after },
        };
    }
}

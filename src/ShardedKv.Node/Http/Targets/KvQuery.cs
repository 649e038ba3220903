using System.Buffers.Text;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Http;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The query of a key: <c>key64</c>, <c>op</c>, <c>if-value</c>, <c>timeout</c>, <c>read</c>, <c>max-staleness</c>,
/// <c>expires-after</c>, <c>offset</c>, each at most once. Anything else is refused.</summary>
internal readonly record struct KvQuery(byte[]? Key, string? Op, byte[]? IfValue, TimeSpan? Timeout, string? Read, TimeSpan? StalenessMax)
{
    /// <summary>Absent when the query names none; without a time when that is never.</summary>
    public ExpiryChoice? ExpiresAfter { get; init; }

    /// <summary>Absent when the query names none.</summary>
    public long? Offset { get; init; }

    /// <summary>Without a key in path or query, all keys are meant.</summary>
    public static bool NamesKey(ReadOnlySpan<char> text)
    {
        var pairs = new QueryPairs(text);
        while (pairs.TryNext(out var name, out _))
        {
            if (name.SequenceEqual(QueryNames.Key64))
            {
                return true;
            }
        }

        return false;
    }

    public static Problem? Parse(ReadOnlySpan<char> text, out KvQuery query)
    {
        query = default;
        var pairs = new QueryPairs(text);
        while (pairs.TryNext(out var name, out var value))
        {
            if (value is null)
            {
                return RequestProblems.MalformedPercentEncoding;
            }

            var fault = name switch
            {
                QueryNames.Key64 => query.Key is null ? AddKey(ref query, value) : Repeated(name),
                QueryNames.Op => query.Op is null ? AddOp(ref query, value) : Repeated(name),
                QueryNames.IfValue => query.IfValue is null ? AddIfValue(ref query, value) : Repeated(name),
                QueryNames.Timeout => query.Timeout is null ? AddTimeout(ref query, value) : Repeated(name),
                QueryNames.Read => query.Read is null ? AddRead(ref query, value) : Repeated(name),
                QueryNames.MaxStaleness => query.StalenessMax is null ? AddStaleness(ref query, value) : Repeated(name),
                QueryNames.ExpiresAfter => query.ExpiresAfter is null ? AddExpiry(ref query, value) : Repeated(name),
                QueryNames.Offset => query.Offset is null ? AddOffset(ref query, value) : Repeated(name),
                _ => RequestProblems.UnknownParameter(name.ToString()),
            };
            if (fault is not null)
            {
                return fault;
            }
        }

        return null;
    }

    private static Problem Repeated(ReadOnlySpan<char> name) => RequestProblems.RepeatedParameter(name.ToString());

    private static Problem? AddKey(ref KvQuery query, byte[] value)
    {
        if (!Base64Url.IsValid(value))
        {
            return RequestProblems.MalformedKey64;
        }

        query = query with { Key = Base64Url.DecodeFromUtf8(value) };
        return null;
    }

    private static Problem? AddOp(ref KvQuery query, byte[] value)
    {
        query = query with { Op = Encoding.UTF8.GetString(value) };
        return null;
    }

    private static Problem? AddIfValue(ref KvQuery query, byte[] value)
    {
        if (!Base64Url.IsValid(value))
        {
            return RequestProblems.MalformedIfValue;
        }

        query = query with { IfValue = Base64Url.DecodeFromUtf8(value) };
        return null;
    }

    private static Problem? AddTimeout(ref KvQuery query, byte[] value)
    {
        query = query with { Timeout = DurationText.Read(value) };
        return DurationText.IsTimeout(query.Timeout) ? null : RequestProblems.MalformedTimeout;
    }

    private static Problem? AddRead(ref KvQuery query, byte[] value)
    {
        query = query with { Read = Encoding.UTF8.GetString(value) };
        return null;
    }

    private static Problem? AddStaleness(ref KvQuery query, byte[] value)
    {
        query = query with { StalenessMax = DurationText.Read(value) };
        return query.StalenessMax is { } max && ReadTier.BoundedTier.IsBound(max) ? null : RequestProblems.MalformedStaleness;
    }

    private static Problem? AddOffset(ref KvQuery query, byte[] value)
    {
        if (!long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
        {
            return RequestProblems.MalformedOffset;
        }

        query = query with { Offset = offset };
        return null;
    }

    private static Problem? AddExpiry(ref KvQuery query, byte[] value)
    {
        var after = DurationText.Read(value);
        if (after is { } time ? !ExpiryBounds.Hold(time) : !value.AsSpan().SequenceEqual("never"u8))
        {
            return ReplyProblems.MalformedExpiry;
        }

        query = query with { ExpiresAfter = new ExpiryChoice(after) };
        return null;
    }
}

/// <param name="After">Null: never.</param>
internal readonly record struct ExpiryChoice(TimeSpan? After);

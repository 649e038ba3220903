using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>Validates a <see cref="GetMany"/> or a <see cref="PutMany"/> before the region accepts it.</summary>
internal static class ManyRules
{
    /// <returns>The rejection, or null if the request passes the checks that need no cluster state.</returns>
    public static Rejected? Refusal(GetMany get)
    {
        if (get.Keys.IsDefaultOrEmpty)
        {
            return Malformed("the request has no keys; it takes at least one");
        }

        if (get.Keys.Length > GetMany.KeysMax)
        {
            return TooMany($"{get.Keys.Length} keys", $"{GetMany.KeysMax}");
        }

        var bytes = 0L;
        for (var place = 0; place < get.Keys.Length; place++)
        {
            bytes += get.Keys[place].Memory.Length;
            if (get.Keys[place].Memory.IsEmpty)
            {
                return Malformed($"key {place + 1} of the request is empty");
            }
        }

        return bytes > GetMany.KeyBytesMax
            ? TooMany($"keys of {bytes} bytes together", $"{GetMany.KeyBytesMax}")
            : null;
    }

    /// <inheritdoc cref="Refusal(GetMany)"/>
    public static Rejected? Refusal(PutMany put)
    {
        if (put.Puts.IsDefaultOrEmpty)
        {
            return Malformed("the request has no puts; it takes at least one");
        }

        if (put.Puts.Length > PutMany.PutsMax)
        {
            return TooMany($"{put.Puts.Length} puts", $"{PutMany.PutsMax}");
        }

        var bytes = 0L;
        for (var place = 0; place < put.Puts.Length; place++)
        {
            switch (put.Puts[place])
            {
                case null or { Key.Memory.IsEmpty: true }:
                    return Malformed($"put {place + 1} of the request has no key");
                case { Id: not null }:
                    return Malformed(
                        $"put {place + 1} of the request has an id of its own; give the id to the request");
                case { Holding: not null }:
                    return Malformed(
                        $"put {place + 1} of the request has a lock token; use a batch or a transaction to fence puts");
                case { ExpiresAfter: { } after } when !ExpiryBounds.Hold(after):
                    return Rejections.Of(RejectReason.ExpiryBounds);
                case var one:
                    bytes += one.Key.Memory.Length + one.Value.Length;
                    break;
            }
        }

        return bytes > PutMany.BytesMax
            ? TooMany($"keys and values of {bytes} bytes together", $"{PutMany.BytesMax}")
            : null;
    }

    private static Rejected Malformed(string detail) => new(RejectReason.Malformed, detail);

    private static Rejected TooMany(string what, string most) =>
        new(
            RejectReason.BatchBounds,
            $"the request has {what}, at most {most} are allowed; nothing was done. Send it in parts");
}

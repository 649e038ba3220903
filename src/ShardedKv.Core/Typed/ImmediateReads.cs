using System.Buffers;
using System.Text.Unicode;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Reads a key without a task, a new request or a copy of its value, if a region of this process can answer
/// at once.</summary>
internal static class ImmediateReads
{
    /// <summary>A longer key, counted with its view's prefix, is sent as a request of its own.</summary>
    public const int KeyBytesMax = 128;

    /// <summary>One request for each length of a key, with the array that holds its key. A thread can reuse them,
    /// because the region is done with a request when it has answered at once.</summary>
    [ThreadStatic]
    private static (Get Request, byte[] Key)[]? _ofThread;

    /// <param name="key">It need not be valid.</param>
    /// <param name="found">Null if the key is absent. Decode its value and do not keep it, because it can hold a larger
    /// part of the replica's memory.</param>
    /// <returns>False if the caller has to use <see cref="StoredValues.ReadAsync"/>.</returns>
    public static bool TryReadAtOnce(this KvStore store, string key, out Found? found, CancellationToken cancellation)
    {
        found = null;
        if (store.Region is not { } region || store.Options.Fence is not null || cancellation.IsCancellationRequested
            || RequestFor(store.Options, key) is not { } request || region.TryReadAtOnce(request) is not { } reply)
        {
            return false;
        }

        store.Options.Session?.Add(reply);
        found = reply as Found;
        return found is null || !ObjectHead.IsHead(found.Value.Span);
    }

    /// <returns>Null if the key is invalid or too long.</returns>
    private static Get? RequestFor(ViewOptions options, string key)
    {
        Span<byte> whole = stackalloc byte[KeyBytesMax];
        var prefix = options.Prefix.GetValueOrDefault().Bytes.Span;
        if (string.IsNullOrEmpty(key) || !prefix.TryCopyTo(whole)
            || Utf8.FromUtf16(key, whole[prefix.Length..], out _, out var written, replaceInvalidSequences: false)
                != OperationStatus.Done)
        {
            return null;
        }

        // An application's serializer may keep the bytes that it is given.
        var (tier, borrows) = (options.CurrentTier ?? ReadTier.Linearizable, options.Serializer is KvJsonSerializer);
        var length = prefix.Length + written;
        ref var kept = ref (_ofThread ??= new (Get, byte[])[KeyBytesMax])[length - 1];
        if (kept.Request is null || !ReferenceEquals(kept.Request.Tier, tier) || kept.Request.BorrowsValue != borrows)
        {
            var bytes = kept.Key ?? new byte[length];
            kept = (new Get(Key.Of(bytes)) { Tier = tier, BorrowsValue = borrows }, bytes);
        }

        whole[..length].CopyTo(kept.Key);
        return kept.Request;
    }
}

using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Status;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.Http;

/// <summary>Makes the documents with which the <see cref="InspectionRoutes"/> respond.</summary>
internal static class InspectionJson
{
    public static LocksDocument LocksOf(Scanned page) =>
        new() { Locks = [.. page.Rows.Select(LockOf)], Next64 = Base64Of(page.Next) };

    public static KeySizesDocument SizesOf(IEnumerable<ScannedRow> rows, Key? next) =>
        new() { Keys = [.. rows.Select(SizeOf)], Next64 = Base64Of(next) };

    /// <param name="found">Null if the key is absent.</param>
    public static KeyInfoDocument InfoOf(Key key, Found? found, ClusterRecord cluster)
    {
        var (text, base64) = BytesJson.Split(key.Memory);
        var place = PlaceOf(key.Span, cluster);
        return new()
        {
            Key = text,
            Key64 = base64,
            Shard = place.Shard.Value,
            Group = place.Group.Value,
            Nodes = [.. cluster.Groups.GetValueOrDefault(place.Group, []).Select(node => node.Value)],
            Bytes = found is null ? null : ObjectHead.Of(found.Value)?.Length ?? found.Value.Length,
            Revision = found?.Revision.Value,
            ExpiresAfterMs = found?.ExpiresIn is { } left ? Math.Max(1, (long)left.TotalMilliseconds) : null,
        };
    }

    public static HotKeyDocument HotKeyOf(HotKey hot, ClusterRecord cluster)
    {
        var (text, base64) = BytesJson.Split(hot.Key);
        return new()
        {
            Key = text,
            Key64 = base64,
            Shard = PlaceOf(hot.Key, cluster).Shard.Value,
            RequestsPerSecond = Math.Round(hot.RequestsPerSecond, 1),
            WritesPerSecond = Math.Round(hot.WritesPerSecond, 1),
        };
    }

    private static ShardAssignment PlaceOf(ReadOnlySpan<byte> key, ClusterRecord cluster) =>
        cluster.LastConfiguration().Find(RoutingKey.Of(key, cluster.Limits.Hashing))!;

    private static Base64Bytes? Base64Of(Key? key) => key is { } given ? new Base64Bytes(given.Memory) : null;

    private static KeySizeDocument SizeOf(ScannedRow row)
    {
        var (text, base64) = BytesJson.Split(row.Key.Memory);
        var size = ListedSize.Decode(row.Value.Span);
        return new()
        {
            Key = text,
            Key64 = base64,
            Shard = size.Shard.Value,
            Bytes = size.Bytes,
            Revision = row.Revision.Value,
            ExpiresAfterMs = ContractJson.MillisecondsOf(row.ExpiresIn),
        };
    }

    private static ListedLockDocument LockOf(ScannedRow row)
    {
        var (text, base64) = BytesJson.Split(row.Key.Memory);
        var listed = ListedLock.Decode(row.Value.Span);
        return new()
        {
            Lock = text,
            Lock64 = base64,
            Token = new LockToken(row.Key, row.Revision.Value).ToString(),
            Holder = LabelOf(listed.Holder),
            HeldMs = listed.Holder.Milliseconds,
            ExpiresInMs = ContractJson.MillisecondsOf(row.ExpiresIn) ?? 0,
            Broken = listed.IsRevoked,
            Waiting = listed.Waiting,
            Waiters = [.. listed.Waiters.Select(WaiterOf)],
        };
    }

    private static LockWaiterDocument WaiterOf(LockClient waiter) =>
        new() { Holder = LabelOf(waiter), WaitedMs = waiter.Milliseconds };

    private static string? LabelOf(LockClient client) => client.Label is "" ? null : client.Label;
}

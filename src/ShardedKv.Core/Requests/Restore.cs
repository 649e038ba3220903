using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Requests;

/// <summary>Rows of a backup, with their revisions, for one shard; answered <see cref="Restored"/>. It needs no session: it says after
/// how many rows of its restore it comes, and a shard takes each place once (RestoreRules).</summary>
/// <remarks>A session would say the same for an hour; a restore that was broken off can be taken up after any time.</remarks>
/// <param name="Shard">With its range: another shard map than the sender's refuses it.</param>
/// <param name="Floor">The shard's revision becomes at least this. No row's is above it.</param>
/// <param name="After">So many rows of this restore were sent to the shard before.</param>
/// <param name="Overwrite">Takes the restore although the shard was written to before.</param>
/// <param name="Rows">None: only begins. More than one: at most <see cref="BytesMax"/> encoded.</param>
internal sealed record Restore(
    RestoreId Id,
    ShardId Shard,
    RoutingRange Range,
    Revision Floor,
    long After,
    bool Overwrite,
    ImmutableArray<BackupRow> Rows) : KvRequest(default(Key))
{
    /// <summary>The longest encoded request with more than one row; a single row may be as long as a key and a value can be.</summary>
    public const int BytesMax = 64 * 1024;

    /// <summary>The same limit from <see cref="FeatureLevels.BulkRestores"/> on. Every part costs each
    /// replica a search and a run of its own. The limit is below the 1 MiB that proxies often allow.</summary>
    internal const int BulkBytesMax = 14 * BytesMax;

    /// <summary>Far beyond what a shard can have counted to, and as far from where counting ends.</summary>
    public const long FloorMax = 1L << 62;

    private readonly RowsOfMessage<BackupRow> rows = new(Rows);

    /// <summary>Several rows take at most <see cref="BytesMax"/> when encoded.</summary>
    public ImmutableArray<BackupRow> Rows { get => rows.Unpacked; init => rows = new(value); }

    /// <summary>The same rows, in the form in which the store handles them.</summary>
    internal PackedRows Packed { get => rows.Packed; init => rows = new(value); }

    /// <summary>The restore that the sender has last seen in the shard, with an empty ID if there was none. This one
    /// begins only if no other has begun since, so a part that the network delivers late overwrites nothing. Null
    /// begins in any case.</summary>
    public RestoreId? Follows { get; init; }

    /// <summary>It is of the restore for which all other requests wait. This is never encoded, so only a node can set
    /// it.</summary>
    internal bool PassesHold { get; init; }

    internal override bool IsInternalWrite => PassesHold;

    public override bool IsWrite => true;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Range.First);

    internal override RequestType Type => RequestTypes.Restore;

    internal override IEnumerable<Touch> OwnFootprint => Rows.Select(row => Touch.OfKey(row.Key, Access.Write));

    internal override long OtherBytes => PayloadSize.OfItems(Packed.Count, Packed.PayloadBytes);

    /// <summary>Whether it is too large for the log of a cluster below the level of bulk restores.</summary>
    internal bool IsBulk => Packed.Count > 1 && Core.Requests.RestoreCodec.SizeOf(this) > BytesMax;

    /// <summary>Whether it has the head of an entity of Akka.Persistence.</summary>
    internal bool HasEntities => HasRow(Packed, static (key, _) => EntityHead.IsKey(key));

    internal override int NeededLevel => HasRow(Packed, EntityHead.HasLife) ? Core.Requests.FeatureLevels.Entities
        : IsBulk ? Core.Requests.FeatureLevels.BulkRestores
        : HasRow(Packed, Collections.StoredValue.HasLocalEntries) ? Core.Requests.FeatureLevels.LocalIndexes
        : Packed.ExpiringCount > 0 ? Core.Requests.FeatureLevels.Expiry
        : 0;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool HasRow(PackedRows rows, Func<ReadOnlySpan<byte>, ReadOnlySpan<byte>, bool> isWanted)
    {
        for (var place = 0; place < rows.Count; place++)
        {
            if (ReservedKeys.Contains(rows.KeyAt(place)) && isWanted(rows.KeyAt(place), rows.ValueAt(place)))
            {
                return true;
            }
        }

        return false;
    }
}

using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.RangeDeletes;

/// <summary>Deletes a range shard by shard. It lists a page of a shard's keys, deletes them in one log entry, and
/// continues where that entry ended.</summary>
/// <remarks>If the request has an ID, each step gets an ID derived from its number, and the shard stores the step's
/// count and end. A retry, or a first attempt that is still running at another node, therefore follows the recorded
/// steps. It counts the same keys, and deletes nothing once the shard's last step is recorded. The steps' IDs also
/// depend on the range and the fencing token. Otherwise only some shards would notice that an ID was reused, after the
/// others had deleted their keys.</remarks>
internal sealed class RangeDeleteCoordinator(DeleteRange whole) : Coordinator
{
    public const int StepKeysMax = 1_000;

    private readonly Guid? _digest = whole.Id is null ? null : SessionStamp.DigestOf(whole).Value;
    private readonly KeyRange _range = WithoutReservedStart(whole.Range);
    private ShardProgress[] _shards = [];
    private int _started;
    private int _running;
    private long _count;
    private bool _mayHaveWritten;
    private KvReply? _failure;
    private SessionToken _seen = SessionToken.Empty;

    public override KvReply? Answer => _running > 0 ? null : Result();

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        var shards = RangeShards.Of(_range, configuration, hashing);
        var keys = new ShardRoutingKeys(configuration, hashing);
        _shards = [.. shards.Select(shard => new ShardProgress(shard.Range, keys.Of(shard.Shard)))];
        _running = _started = Math.Min(_shards.Length, DeleteRange.ShardsAtOnceMax);
        return [.. _shards.Take(_started).Select(shard => List(shard, null))];
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        var shard = _shards[part];
        _seen = _seen.With(reply.Mark);
        Key? next = null;
        switch (reply)
        {
            // An empty step still checks the fencing token, and records for a retry that the shard has finished.
            case Scanned page when !page.Rows.IsEmpty || whole.Id is not null || whole.Holding is not null:
                return Delete(shard, page);
            case Scanned empty:
                next = empty.Next;
                break;
            case KeysDeleted deleted:
                (_count, next, _mayHaveWritten) = (_count + deleted.Count, deleted.Next, true);
                break;
            case Rejected rejected:
                shard.Rejection = rejected;
                break;
            default:
                _mayHaveWritten |= reply is OutcomeUnknown;
                _failure ??= reply;
                break;
        }

        if (next is not null)
        {
            return List(shard, next);
        }

        // A rejection does not stop other shards, so that a retry ends with the same count.
        if (_failure is null && _started < _shards.Length)
        {
            PendingParts.Enqueue((_started, List(_shards[_started++], null)));
        }
        else
        {
            _running--;
        }

        return null;
    }

    /// <summary>Moves the range's start past the store's reserved keys, because a scan returns them if its range begins
    /// among them.</summary>
    private static KeyRange WithoutReservedStart(KeyRange range) =>
        range.From is { } from && ReservedKeys.Contains(from.Span)
            ? range with { From = ReservedKeys.Range.To }
            : range;

    private ScanShard List(ShardProgress shard, Key? after) => new(
        new Scan(_range) { Content = ScanContent.Keys, Limit = StepKeysMax, After = after },
        shard.Range,
        DeleteRange.StepBytesMax);

    private DeleteKeys Delete(ShardProgress shard, Scanned page) =>
        new(shard.RoutingKey, [.. page.Rows.Select(row => row.Key)], page.Next)
        {
            Id = whole.Id is { } id ? RequestId.FromText($"{id}/{_digest}/{++shard.Steps}") : null,
            RangeDigest = _digest,
            Holding = whole.Holding,
        };

    private KvReply Result()
    {
        if (_failure is not null)
        {
            return _mayHaveWritten
                ? new OutcomeUnknown($"not all shards have confirmed the deletion, so some keys may remain. {Advice()}")
                : _failure;
        }

        return _shards.Select(shard => shard.Rejection).OfType<Rejected>().FirstOrDefault() switch
        {
            null => new RangeDeleted(_count) { Seen = _seen },
            var why when _count == 0 => why with { Mark = null },
            var why => RangePartlyDeleted.After(_count, why, _seen),
        };
    }

    private string Advice() => _failure is Busy busy
        ? "A shard is overloaded, or remembers too many writes with request ids. Send the request again "
            + $"in {Math.Ceiling(busy.RetryAfter.TotalSeconds)} s"
        : (SilentGroup is null ? "" : $"Group {SilentGroup} did not answer in time. ")
            + "Send the request again, with a longer deadline if the range is large";

    private sealed record ShardProgress(RoutingRange Range, Key RoutingKey)
    {
        public int Steps { get; set; }

        public Rejected? Rejection { get; set; }
    }
}

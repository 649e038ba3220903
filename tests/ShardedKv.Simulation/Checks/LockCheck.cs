using System.Globalization;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Checks;

/// <summary>A lock is one holder's at a time, each with a higher token, and passes on without a word only once its time can be over. Where a later token was seen, an earlier one does nothing.</summary>
/// <param name="fastestPerMille">The rate of the fastest clock.</param>
internal sealed class LockCheck(ReferenceStore reference, Configuration configuration, int fastestPerMille)
{
    private readonly Dictionary<Key, Held> _held = [];
    private readonly Dictionary<(ShardId Shard, Key Lock), long> _seen = [];

    /// <summary>What holders count up with a read and a write, one after the other.</summary>
    public static Key Guarded(Key name) => Key.FromText($"account of {name}");

    /// <summary>Once for each request about a lock, in the log's order.</summary>
    /// <param name="asked">The earliest time at which its shard can have taken it.</param>
    public void Applied(KvRequest request, KvReply reply, TimeSpan asked, TimeSpan now)
    {
        if (reply.Mark is { } mark)
        {
            reference.SkipTo(mark.Shard, mark.Revision.Value, now);
        }

        switch (request, reply)
        {
            case (AcquireLock acquire, LockHeld held):
                Has(request.Key, held.Token.Number, acquire.Holder, Over(asked, acquire.For), now);
                break;
            case (RenewLock renew, LockHeld held):
                Has(request.Key, held.Token.Number, renew.Holder, Over(asked, renew.For), now);
                break;
            case (_, LockTaken taken):
                Has(request.Key, taken.By.Number, null, null, now);
                break;
            case (ReleaseLock release, LockReleased) when _held.GetValueOrDefault(request.Key) is { } last && (last.Holder is null || last.Holder == release.Holder):
                _held[request.Key] = last with { Over = TimeSpan.Zero };
                break;
            default:
                break;
        }
    }

    /// <summary>A request with a lock's token was done.</summary>
    public void Done(KvRequest request, LockToken holding, LogIndex index)
    {
        var shard = configuration.Find(request.Key.RoutingKey)!.Shard;
        var seen = _seen.GetValueOrDefault((shard, holding.Lock));
        if (seen > holding.Number)
        {
            throw new PropertyViolation(Property.Lock, $"{request} is done at {index}, after {shard} has seen the token {seen}");
        }

        _seen[(shard, holding.Lock)] = holding.Number;
        if (request is Put put && put.Key == Guarded(holding.Lock))
        {
            var before = long.Parse(reference.Value(put.Key, long.MaxValue) ?? "0", CultureInfo.InvariantCulture);
            if (ReferenceStore.Text(put.Value) != (before + 1).ToString(CultureInfo.InvariantCulture))
            {
                throw new PropertyViolation(Property.Lock, $"{holding} writes {ReferenceStore.Text(put.Value)} at {index} over {before}, which its holder has not read");
            }
        }
    }

    /// <param name="holder">Null: it is not known who it is.</param>
    /// <param name="over">Before this time, in truth, the lock is the holder's; null: that is not known.</param>
    private void Has(Key name, long token, LockHolder? holder, TimeSpan? over, TimeSpan now)
    {
        var last = _held.GetValueOrDefault(name);
        if (last is not null && (token < last.Token || (token == last.Token && holder is not null && last.Holder is not null && holder != last.Holder)))
        {
            throw new PropertyViolation(Property.Lock, $"{name} has the token {token} of {holder} after {last}");
        }

        if (last is not null && token > last.Token && last.Over > now + reference.Leapt)
        {
            throw new PropertyViolation(Property.Lock, $"{name} has gone on to the token {token} of {holder} at {now}, from {last}");
        }

        _held[name] = last?.Token == token ? last with { Holder = holder ?? last.Holder, Over = over ?? last.Over } : new Held(token, holder, over);
    }

    private TimeSpan Over(TimeSpan asked, TimeSpan lasts) => asked + (lasts * (1000.0 / fastestPerMille)) - TimeSpan.FromMilliseconds(2);

    private sealed record Held(long Token, LockHolder? Holder, TimeSpan? Over);
}

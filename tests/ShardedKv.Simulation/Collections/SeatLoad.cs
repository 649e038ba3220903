using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Collections;

/// <summary>Runs transactions that count or list the taken seats of a collection, and then take one if fewer than two
/// are taken, or free one if two are. In any serial order, one or two are taken from the first on.</summary>
/// <remarks>The transactions share no key unless they happen to change the same seat. So only the check of their
/// lookups prevents phantoms and write skew.</remarks>
internal sealed class SeatLoad(World world, VirtualTasks tasks, TimeSpan thinkMax)
{
    private const int Clients = 3;
    private const int Seats = 6;
    private const int TakenMax = 2;
    private static readonly CollectionKeys Keys = new(Key.FromText("seats"));
    private static readonly Key Taken = ModelQuery.FieldOf('p');
    private static readonly Key Free = ModelQuery.FieldOf('q');

    private static readonly StoredCollection Definition =
        new StoredCollection(1, [ModelQuery.Rank]) { Layout = CollectionLayout.Local }.WithVersionAbove(0);

    private static readonly IndexQuery OfTaken =
        IndexQuery.Of(ModelQuery.Rank.Number, Taken.Span.ToArray(), FieldEncoding.Behind(Taken.Span.ToArray()));

    private readonly SeededRandom _random = world.Source("seats");
    private readonly RegionDoor _door = new(world, tasks, world.Source("doors of the seats"));
    private Task _clients = Task.CompletedTask;
    private bool _isInUse;

    public bool IsDone => _clients.IsCompleted;

    public void Begin() => VirtualTasks.Inline(() => _clients = RunAsync());

    /// <exception cref="PropertyViolation">A transaction has seen something wrong.</exception>
    public void End() => _clients.GetAwaiter().GetResult();

    private async Task RunAsync()
    {
        var define = new Transaction(
            [new(Keys.Definition(0), new IfAbsent())], [new Put(Keys.Definition(0), Definition.Encode())], []);
        while (await ThinkAsync())
        {
            await _door.AskAsync(define);
            if (await _door.AskAsync(VersionFence.RaiseAll(Keys.Name, Definition.Version)) is Done
                && await _door.AskAsync(new Get(Keys.Definition(0))) is Found stored)
            {
                await Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => RepeatAsync(stored.Revision)));
            }
        }
    }

    private async Task<bool> ThinkAsync()
    {
        await tasks.DelayAsync(_random.UpTo(thinkMax) + TimeSpan.FromMilliseconds(1));
        return world.TakesLoad;
    }

    private async Task RepeatAsync(Revision definition)
    {
        while (await ThinkAsync())
        {
            var (wasInUse, isCount) = (_isInUse, _random.Chance(50));
            var lookup =
                new Lookup(Keys, definition, OfTaken) { Content = isCount ? ScanContent.Count : ScanContent.Keys };
            if (await _door.AskAsync(TransactionRanges.ScanOfRevisions(Keys)) is not Scanned before
                || await _door.AskAsync(lookup) is not LookedUp { Next: null } page)
            {
                continue;
            }

            var taken = page.Skipped + page.Rows.Length;
            var read = new RangeProgress(isCount) { Query = OfTaken }.ToRead();
            var transaction = new Transaction([], [.. ChangesAfter(taken, page)], [])
            {
                Reads = [new(Keys, before.Seen.With(before.Mark), [read])],
                OutcomeOnly = _random.Chance(70),
                Id = RequestId.FromText($"seats {_random.Next(int.MaxValue)} {world.Time.Now}"),
            };

            // A sender that gives up early sends the same transaction again.
            var deadline = _random.Chance(10) ? _random.UpTo(thinkMax) + (thinkMax / 50) : default(TimeSpan?);
            var reply = await _door.AskAsync(transaction, deadline);
            reply = reply is OutcomeUnknown ? await _door.AskAsync(transaction) : reply;
            if (reply is TransactionDone { Conflict: null })
            {
                _isInUse |= taken > 0 || transaction.Then is [Put];
                if (taken > TakenMax || (taken == 0 && wasInUse))
                {
                    throw new PropertyViolation(
                        Property.Collection, $"a transaction has committed with {taken} seats taken");
                }
            }
        }
    }

    private KvRequest[] ChangesAfter(long taken, LookedUp page)
    {
        var (seat, other) = (Key.FromText($"{_random.Next(Seats)}"), Key.FromText($"{_random.Next(Seats)}"));
        var held = page.Rows.IsEmpty ? seat : Key.Of(IndexPlace.IdOf(_random.Pick([.. page.Rows]).Key.Span));
        return _random.Next(10) switch
        {
            < 2 => [],

            // Changing seats keeps their number, but a lookup that sees only a part of it does not.
            < 4 when !page.Rows.IsEmpty && page.Rows.All(row => Key.Of(IndexPlace.IdOf(row.Key.Span)) != other) =>
                [PutOf(held, Free), PutOf(other, Taken)],
            _ when taken < TakenMax => [PutOf(seat, Taken)],
            < 7 => [PutOf(held, Free)],
            _ => [new Delete(Keys.Value(held.Span))],
        };

        static Put PutOf(Key id, Key field) => new(
            Keys.Value(id.Span), Definition.ValueOf(id, default, [new IndexFields(ModelQuery.Rank, [field])]).Encode());
    }
}

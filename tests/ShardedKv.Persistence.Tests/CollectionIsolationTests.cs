using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class DoubleCollectionIsolationTests : CollectionIsolationTests;

/// <summary>A transaction is repeated if one of its lookups, listings or counts would give another result.</summary>
public abstract class CollectionIsolationTests(IKvStore? real = null)
{
    private static readonly KvIndex<Seat, string> ByRoom = new("room", seat => seat.Room);
    private static readonly KvIndex<Seat, int> ByRow = new("row", seat => seat.Row);

    private readonly IKvStore _store = real ?? new KvTestRegion();
    private readonly KvCollection<Seat> _seats = new($"seats-{Guid.NewGuid():n}", ByRoom, ByRow);

    [Theory, InlineData("count"), InlineData("find"), InlineData("list"), InlineData("count all")]
    public async Task Of_twenty_transactions_that_add_a_value_if_fewer_than_three_match_three_do(string read)
    {
        var store = _store.WithTimeout(TimeSpan.FromMinutes(1));
        var (arrived, allHaveRead) = (0, new TaskCompletionSource());

        await Task.WhenAll(Enumerable.Range(0, 20).Select(number => store.TransactAsync(async transaction =>
        {
            var count = await ReadAsync(transaction, read);
            if (Interlocked.Increment(ref arrived) == 20)
            {
                allHaveRead.SetResult();
            }

            await allHaveRead.Task;
            await (count < 3 ? _seats.PutAsync(transaction, $"{number}", new("red", number)) : Task.CompletedTask);
        })));

        Assert.Equal(3, await _seats.CountAsync(_store));
    }

    [Theory]
    [InlineData("count", "put x red 9", 2), InlineData("count", "put b blue 2", 2), InlineData("count", "delete b", 2)]
    [InlineData("count", "put x blue 9", 1), InlineData("count", "put b red 9", 1)]
    [InlineData("count", "put x red 9, delete x", 2), InlineData("count", "put x without indexes", 2)]
    [InlineData("find", "put b red 9", 2), InlineData("find", "delete e", 1)]
    [InlineData("both", "put x red 2", 2), InlineData("both", "put x red 9", 1), InlineData("both", "put x blue 2", 1)]
    [InlineData("lowest", "put x blue 0", 2), InlineData("lowest", "put x blue 99", 1)]
    [InlineData("highest", "put x blue 99", 2), InlineData("highest", "put x blue 0", 1)]
    [InlineData("first", "put x blue 0", 2), InlineData("first", "put x blue 9", 1)]
    [InlineData("list", "put x blue 9", 2), InlineData("list", "put b red 9", 2)]
    [InlineData("first IDs", "put 0 blue 9", 2), InlineData("first IDs", "put x blue 9", 1)]
    [InlineData("count all", "delete e", 2), InlineData("count all", "put b blue 9", 1)]
    public async Task Only_a_change_of_what_was_read_repeats_the_transaction(string read, string changes, int expected)
    {
        await _seats.PutManyAsync(
            _store, Enumerable.Range(1, 25).Select(row => new Seat(row <= 3 ? "red" : "blue", row)),
            seat => seat.Row <= 5 ? $"{(char)('a' + seat.Row - 1)}" : $"f{seat.Row}");
        foreach (var writes in (bool[])[true, false])
        {
            var attempts = 0;
            await _store.TransactAsync(async transaction =>
            {
                await ReadAsync(transaction, read);
                foreach (var change in ++attempts == 1 ? changes.Split(", ") : [])
                {
                    await ChangeAsync(change.Split(' '));
                }

                if (writes)
                {
                    transaction.Put($"{_seats.Name}/attempts", attempts);
                }
            });

            Assert.Equal(expected, attempts);
            await ChangeAsync(["put", "b", "red", "2"]);
            await ChangeAsync(["put", "e", "blue", "5"]);
            await Task.WhenAll(ChangeAsync(["delete", "x"]), ChangeAsync(["delete", "0"]));
        }

        Assert.Equal(expected, await _store.GetAsync<int>($"{_seats.Name}/attempts"));
    }

    [Fact]
    public async Task An_exception_that_rests_on_an_outdated_count_does_not_reach_the_caller()
    {
        var view = _store.WithPrefix("hall/");

        var count = await view.TransactAsync(async transaction =>
        {
            if (await ReadAsync(transaction, "count") is > 0 and var taken)
            {
                return taken;
            }

            await _seats.PutAsync(view, "a", new("red", 1));
            throw new InvalidOperationException("The room is empty.");
        });

        Assert.Equal(1, count);
    }

    [Fact]
    public async Task Below_the_feature_level_a_transaction_with_a_lookup_commits_unchecked()
    {
        var store = new LevelStore(_store) { Level = FeatureLevels.Lookups - 1 };
        var reads = 0;
        store.After = request => Task.FromResult(reads += (request as Transaction)?.Reads.Length ?? 0);

        await store.TransactAsync(async transaction =>
            await _seats.PutAsync(transaction, "a", new("red", (int)await ReadAsync(transaction, "count"))));

        Assert.Equal((0, 1), (reads, await _seats.CountAsync(_store)));
    }

    [Fact]
    public async Task A_transaction_is_repeated_if_more_has_changed_than_the_shards_remember()
    {
        var (seats, attempts) = (new KvCollection<Seat>($"{{{_seats.Name}}}", ByRoom), 0);
        await seats.PutAsync(_store, "a", new("red", 1));

        var count = await _store.TransactAsync(async transaction =>
        {
            var seen = await seats.CountAsync(transaction, ByRoom.Is("red"));
            if (++attempts == 1)
            {
                await seats.PutAsync(_store, "b", new("red", 2));
                var others = Enumerable.Range(0, 5_000).Select(row => new Seat(new('x', 900), row));
                await seats.PutManyAsync(_store.WithTimeout(TimeSpan.FromMinutes(1)), others, seat => $"{seat.Row}");
            }

            return seen;
        });

        Assert.Equal(2, count);
    }

    private async Task<long> ReadAsync(KvTransaction transaction, string read) => read switch
    {
        "count" => await _seats.CountAsync(transaction, ByRoom.Is("red")),
        "find" => await _seats.FindAsync(transaction, ByRoom.Is("red")).CountAsync(),
        "both" => await _seats.FindAsync(transaction, ByRoom.Is("red").And(ByRow.AtMost(2))).CountAsync(),
        "lowest" => (await _seats.FindPageAsync(transaction, ByRow.All(), 2)).Entries.Count,
        "highest" => (await _seats.FindPageAsync(transaction, ByRow.All().Descending(), 2)).Entries.Count,
        "first" => (await _seats.FindAsync(transaction, ByRow.All()).FirstAsync()).Value.Row,
        "list" => await _seats.ListAsync(transaction).CountAsync(),
        "first IDs" => (await _seats.ListPageAsync(transaction, 2)).Entries.Count,
        _ => await _seats.CountAsync(transaction),
    };

    private Task ChangeAsync(string[] words) => words switch
    {
        [_, var id] => _seats.DeleteAsync(_store, id),
        [_, var id, "without", _] => new KvCollection<Seat>(_seats.Name).PutAsync(_store, id, new("red", 9)),
        _ => _seats.PutAsync(_store, words[1], new(words[2], int.Parse(words[3], provider: null))),
    };

    private sealed record Seat(string Room, int Row);
}

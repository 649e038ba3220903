using Akka.Persistence;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Tests.Entities;

/// <summary>An actor that has outlived its entity changes nothing, whatever numbers its successor has reached.
/// </summary>
public sealed class FenceTests : DoubleSpec
{
    private const string Fenced = "was erased, imported or restored";

    private static readonly EntityKeys Entity = new JournalKeys("default", 16).Of("a");

    [Theory, MemberData(nameof(Diary.Changes), MemberType = typeof(Diary))]
    public async Task An_erasure_fences_the_actor_although_its_successor_is_at_the_same_number(Change change)
    {
        var old = await new Diary(Start(store: LevelStore.Deaf(Store)), "a").WriteAsync("a*b");
        await Queries.EraseAsync(["a"]);
        await new Diary(Start(), "a").WriteAsync("x*y");

        Assert.Contains(Fenced, await old.TryAsync(change), StringComparison.Ordinal);

        Assert.Equal("x*y", await new Diary(System, "a").ReadAsync());
        Assert.Equal("xy", await new Diary(System, "a", new Recovery(SnapshotSelectionCriteria.None)).ReadAsync());
    }

    [Theory, InlineData(Change.Event), InlineData(Change.Snapshot)]
    public async Task An_actor_that_has_only_recovered_cannot_bring_an_erased_entity_back(Change change)
    {
        await new Diary(System, "secret").WriteAsync("a*");
        var old = new Diary(Start(store: LevelStore.Deaf(Store)), "secret");
        await old.ReadAsync();
        await Queries.EraseAsync(["secret"]);

        Assert.Contains(Fenced, await old.TryAsync(change), StringComparison.Ordinal);

        Assert.DoesNotContain(await ReservedRowsAsync(Store), row => row.Key.Span.IndexOf("secret"u8) >= 0);
    }

    [Fact]
    public async Task Of_two_actors_that_found_no_entity_only_one_can_write()
    {
        var (first, second) = (new Diary(Start(), "a"), new Diary(Start(), "a"));
        await Task.WhenAll(first.ReadAsync(), second.ReadAsync());
        await first.WriteAsync("a");

        Assert.Contains("another writer", await second.TryAsync(Change.Snapshot), StringComparison.Ordinal);

        Assert.Equal("a", await new Diary(System, "a").ReadAsync());
    }

    [Fact]
    public async Task The_repeat_of_a_first_write_does_not_undo_an_erasure()
    {
        var store = new LevelStore(Store);
        KvRequest? first = null;
        store.After = request => Task.FromResult(first ??= request as WriteEntities);
        await new Diary(Start(store: store), "a").WriteAsync("a");
        await Queries.EraseAsync(["a"]);

        var reply = Assert.IsType<EntitiesWritten>(await Store.AskAsync(first!));

        Assert.Equal(RefusalCause.Fenced, Assert.Single(reply.ReadRefusals()).Cause);
        Assert.IsType<NotFound>(await Store.AskAsync(new Get(Entity.Head)));
    }

    [Theory, MemberData(nameof(Diary.Changes), MemberType = typeof(Diary))]
    public async Task An_actor_from_below_the_feature_level_goes_on_above_it_and_is_fenced_there(Change change)
    {
        var store = LevelStore.Deaf(Store);
        store.Level = FeatureLevels.Entities - 1;
        store.After = request => request.NeededLevel > store.Level
            ? throw new InvalidOperationException($"{request} was sent below its level.")
            : Task.CompletedTask;
        var old = await new Diary(Start(store: store), "a").WriteAsync("a*b");
        Assert.Null(await old.TryAsync(Change.DeletionOfSnapshots));
        Assert.Equal("ab", await new Diary(System, "a").ReadAsync());
        Assert.Equal(sizeof(long), Assert.IsType<Found>(await Store.AskAsync(new Get(Entity.Head))).Value.Length);

        store.Level = FeatureLevels.Entities;
        await old.WriteAsync("*c");
        Assert.Equal("ab*c", await new Diary(System, "a").ReadAsync());
        await Queries.EraseAsync(["a"]);
        await new Diary(System, "a").WriteAsync("xy*z");

        Assert.Contains(Fenced, await old.TryAsync(change), StringComparison.Ordinal);
        Assert.Equal("xy*z", await new Diary(System, "a").ReadAsync());
    }

    [Fact]
    public async Task Below_the_feature_level_a_second_writer_and_an_erased_actor_are_refused()
    {
        var store = new LevelStore(Store) { Level = FeatureLevels.Entities - 1 };
        var first = await new Diary(Start(store: store), "a").WriteAsync("a");
        var second = await new Diary(Start(store: store), "a").WriteAsync("b");

        Assert.Contains("another writer", await first.TryAsync(Change.Event), StringComparison.Ordinal);
        await Queries.EraseAsync(["a"]);
        Assert.Contains(Fenced, await second.TryAsync(Change.Snapshot), StringComparison.Ordinal);
        Assert.Contains(Fenced, await second.TryAsync(Change.Event), StringComparison.Ordinal);
    }
}

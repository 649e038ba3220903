using Akka.Actor;
using Akka.Persistence.Journal;
using ShardedKv.Actors;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>The kept events, changed projection and paused queue that feature level 51 adds to a fixture of
/// <see cref="StoredJobsTests"/>, and what must become of them.</summary>
internal sealed class StoredChanges(ActorSystem system)
{
    private const string Name = "changed";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly JournalDriver _journal = new(system, "deleter");

    private KvProjections Projections => ShardedKvPersistence.Get(system).Projections;

    public async Task WriteAsync()
    {
        await new KvReminders(system, "paused").PauseAsync();
        Start();
        await PersistAsync(1, 2);
        await DoubleSpec.UntilAsync(async () => (await Projections.GetStatusAsync(Name)).FailedOffset is not null);
        await Projections.SkipAsync(Name, (await Projections.GetStatusAsync(Name)).FailedOffset!.Value);
        await Projections.WaitAsync(Name, Patience);
        await Projections.PauseAsync(Name);
        await PersistAsync(3, 4, 5);
        await _journal.Delete(4);
    }

    public async Task CheckAsync()
    {
        Assert.True(await new KvReminders(system, "paused").IsPausedAsync());
        Assert.Equivalent(new { Version = 3, IsPaused = true }, await Projections.GetStatusAsync(Name));
        Assert.Equal(2, Assert.Single(await Projections.ListSkippedAsync(Name)).SequenceNr);

        // Events 3 and 4 are deleted, so the projection can get them only if the fixture has kept them.
        await _journal.ExpectEvents([5], highest: 5);

        Start();
        await Projections.ResumeAsync(Name);
        await Projections.WaitAsync(Name, Patience);

        var handled = ShardedKvExtension.Get(system).Store.WithPrefix($"{Name}/").ScanAsync<int>("");
        Assert.Equal(["1", "3", "4", "5"], await handled.Select(one => one.Key).ToListAsync());
        Assert.Null((await Projections.GetStatusAsync(Name)).Warning);
    }

    private Task PersistAsync(params int[] numbers) => _journal.WriteTogether(
        [.. numbers.Select(number => _journal.Event(number, new Tagged($"e-{number}", [Name])))]);

    private void Start() => Projections.Start(new(Name, Name, (envelope, transaction) =>
    {
        var key = $"{Name}/{envelope.SequenceNr}";
        transaction.Put(key, envelope.SequenceNr == 2 ? throw new FormatException() : 1);
        return Task.CompletedTask;
    })
    { Version = 3 });
}

using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>A projection named "log", and the events for it.</summary>
public abstract class ProjectionSpec : DoubleSpec
{
    protected KvProjections Projections => ShardedKvPersistence.Get(System).Projections;

    /// <summary>Appends each event's number to its ID's key, which shows every loss, repeat and swap.</summary>
    internal static async Task AppendAsync(EventEnvelope envelope, KvTransaction transaction)
    {
        var key = $"log/{envelope.PersistenceId}";
        transaction.Put(key, $"{await transaction.GetAsync<string>(key)}{envelope.SequenceNr},");
    }

    internal static string Numbers(int last) => string.Concat(Enumerable.Range(1, last).Select(one => $"{one},"));

    protected static KvProjection Log(Func<EventEnvelope, KvTransaction, Task>? handler = null, int slices = 1) =>
        new("log", "t", handler ?? AppendAsync) { ReadModelPrefix = "log/", Slices = slices };

    protected Task<string?> LogOfAsync(string id) => Store.GetAsync<string>($"log/{id}");

    protected Task WriteAsync(string id, int first, int last, string tag = "t")
    {
        var journal = new JournalDriver(System, id);
        return journal.WriteTogether(
            [.. Enumerable.Range(first, last - first + 1).Select(one => journal.Event(one, new Tagged("e", [tag])))]);
    }

    protected async Task<KvProjectionStatus> CaughtUpAsync()
    {
        await Projections.WaitForRebuildAsync("log", Patience);
        return await Projections.GetStatusAsync("log");
    }

    protected async Task<KvProjectionStatus> FailureAsync()
    {
        KvProjectionStatus? status = null;
        await UntilAsync(async () => (status = await Projections.GetStatusAsync("log")).Error is not null);
        return status!;
    }
}

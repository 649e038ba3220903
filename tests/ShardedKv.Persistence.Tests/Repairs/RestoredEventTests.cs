using System.Collections.Concurrent;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Data;
using ShardedKv.Persistence.Formats;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests.Repairs;

/// <summary>What projections make of events that an import brings back.</summary>
public sealed class RestoredEventTests : ProjectionSpec
{
    private const string Differs = "may differ";

    private readonly ConcurrentQueue<long> _mails = new();

    private Support Support => new(Store);

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_same_events_count_once_and_only_later_ones_are_new(bool replaces)
    {
        await BeginAsync(events: 3);
        var export = await Support.ExportAsync("p");
        var longer = export[..^1].Append(new() { Event = export[^2].Event! with { SequenceNr = 4 } }).Append(export[^1]);
        await (replaces ? Task.CompletedTask : Support.EraseAsync("p"));

        var message = await Support.ImportAsync(
            [new() { Entity = export[0].Entity! with { HighestSequenceNr = 4 } }, .. longer.Skip(1)],
            replaces ? "replace" : "add");

        Assert.DoesNotContain(Differs, message, StringComparison.Ordinal);
        await ExpectAsync(Numbers(4), mails: 4, warning: null);
        await Projections.RebuildAsync("log");
        await ExpectAsync(Numbers(4), mails: 4, warning: null);
    }

    [Theory, InlineData("older"), InlineData("edited"), InlineData("unmarked")]
    public async Task Other_events_are_left_out_with_a_warning_until_a_rebuild(string difference)
    {
        await BeginAsync(events: 2);
        var export = await Support.ExportAsync("p");
        await WriteAsync("p", 3, 3);
        await ExpectAsync(Numbers(3), mails: 3, warning: null);
        export = difference == "older" ? export : await Support.ExportAsync("p");
        await Support.EraseAsync("p");
        if (difference == "edited")
        {
            export[1] = new() { Event = export[1].Event! with { Timestamp = DateTimeOffset.UnixEpoch } };
        }
        else if (difference == "unmarked")
        {
            var mark = new JournalKeys("default", 16).Of("p").Erasures[3];
            await Store.AskAsync(new Transaction([], [new Put(mark, default)], []));
        }

        Assert.Contains(Differs, await Support.ImportAsync(export), StringComparison.Ordinal);

        await ExpectAsync(Numbers(3), mails: 3, Differs);
        await Projections.DismissWarningAsync("mail");
        Assert.Null((await Projections.GetStatusAsync("mail")).Warning);
        await Projections.RebuildAsync("log");
        await ExpectAsync(Numbers(difference == "older" ? 2 : 3), mails: 3, warning: null);
    }

    [Theory, InlineData("t"), InlineData("other")]
    public async Task Only_the_projections_of_the_old_and_the_new_events_warn(string newTag)
    {
        Projections.Start(KvProjection.AtLeastOnce("other", "other", (_, _) => Task.CompletedTask));
        await Projections.WaitAsync("other", Patience);
        await BeginAsync(events: 1);
        var export = await Support.ExportAsync("p");
        export[1] = new() { Event = export[1].Event! with { Timestamp = DateTimeOffset.UnixEpoch, Tags = [newTag] } };

        await Support.ImportAsync(export, "replace");

        await ExpectAsync(Numbers(1), mails: 1, Differs);
        Assert.Equal(newTag == "other", (await Projections.GetStatusAsync("other")).Warning is not null);
    }

    [Fact]
    public async Task A_replacement_names_an_edited_type_and_a_snapshot_that_hides_it()
    {
        await BeginAsync(events: 2);
        var export = await Support.ExportAsync("p");
        export[1] = new() { Event = export[1].Event! with { Manifest = "mistyped" } };
        export.Insert(1, new() { Snapshot = export[2].Event! with { Tags = null } });

        var message = await Support.ImportAsync(export, "replace");

        Assert.Contains("Event 1 is edited:\n- Its type is 'mistyped'", message, StringComparison.Ordinal);
        Assert.Contains("recovers from snapshot 2", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_model_that_was_rebuilt_without_the_events_gets_them_as_replays()
    {
        await BeginAsync(events: 3);
        var export = await Support.ExportAsync("p");
        await Support.EraseAsync("p");
        await Task.WhenAll(Projections.RebuildAsync("log"), Projections.RebuildAsync("mail"));
        await ExpectAsync(null, mails: 3, warning: null);

        await Support.ImportAsync(export);

        await ExpectAsync(Numbers(3), mails: 3, warning: null);
    }

    [Fact]
    public async Task Kept_events_come_back_as_kept_ones()
    {
        Start("akka.persistence.sharded-kv.keep-deleted-events = on");
        await BeginAsync(events: 12);
        var journal = new JournalDriver(System, "p");
        await journal.Delete(10);
        var export = await Support.ExportAsync("p");
        await Support.EraseAsync("p");

        await Support.ImportAsync(export);

        Assert.Equal([11, 12], (await journal.Replay()).Events.Select(one => one.SequenceNr));
        Assert.Equal(NumbersIn(export), NumbersIn(await Support.ExportAsync("p")));
        Assert.StartsWith("Nothing was changed", await Support.ImportAsync(export), StringComparison.Ordinal);
        await ExpectAsync(Numbers(12), mails: 12, warning: null);
        await Projections.RebuildAsync("log");
        await ExpectAsync(Numbers(12), mails: 12, warning: null);

        static string NumbersIn(List<ExportLine> lines) =>
            string.Concat(lines.Select(line => $"{line.Event?.SequenceNr}{line.Event?.IsDeleted},"));
    }

    private async Task BeginAsync(int events)
    {
        Projections.Start(Log());
        Projections.Start(KvProjection.AtLeastOnce("mail", "t", (one, _) =>
        {
            (one.IsReplay() ? null : _mails)?.Enqueue(one.SequenceNr);
            return Task.CompletedTask;
        }));
        await WriteAsync("p", 1, events);
        await ExpectAsync(Numbers(events), events, warning: null);
    }

    private async Task ExpectAsync(string? log, int mails, string? warning)
    {
        var status = await CaughtUpAsync();
        await Projections.WaitAsync("mail", Patience);
        Assert.Equal((log, Numbers(mails)), (await LogOfAsync("p"), string.Concat(_mails.Select(one => $"{one},"))));
        Assert.True(warning is null ? status.Warning is null : status.Warning?.Contains(warning) == true, status.Warning);
    }
}

using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Persistence.Tests.Entities;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests.Repairs;

[Trait("Category", "Long"), Collection(nameof(RepairedNode))]
public sealed class EntityRepairTests(RepairedNode node)
{
    [Fact]
    public async Task An_entity_with_deleted_and_large_events_is_restored_and_copied_exactly()
    {
        await using (var application = node.Application("exact"))
        {
            var projections = ShardedKvPersistence.Get(application.System).Projections;
            projections.Start(KvProjection.AtLeastOnce("keeper", null, (_, _) => Task.CompletedTask));
            await projections.PauseAsync("keeper");
            var order = new JournalDriver(application.System, "order 1");
            await order.Write(order.Events(1, 5));
            await order.Write(order.Event(6, new Tagged(Enumerable.Repeat((byte)0xFF, 400_000).ToArray(), ["big"])));
            await order.WriteTogether(order.Events(7, 1_200));
            await SnapshotAsync(application.System, "order 1", 3, new string('€', 200_000));
            await order.Delete(3);
        }

        const string entity = "journal=exact&id=order%201";
        var export = await node.TextAsync($"entities/export?{entity}");
        Assert.Equal(3, export.Split('\n').Count(line => line.Contains("\"isDeleted\":true", StringComparison.Ordinal)));
        var snapshot = (await node.GetAsync($"snapshots?{entity}"))["snapshots"]![0]!;
        Assert.Equal((3, true), ((int)snapshot["sequenceNr"]!, $"{snapshot["payload"]}".EndsWith('€')));
        await node.SkvAsync(0, "backups", "take");
        await node.SkvAsync(0, "backup", "--out", node.Folder.Sub("single"));

        // No application runs, so the node has to bring the index up to date itself.
        foreach (var source in new[] { [], new[] { "--from", node.Folder.Sub("single") } })
        {
            Assert.Contains("up to number 1200, and 1 snapshot", await node.PostAsync(409, $"entities/erase?{entity}"),
                StringComparison.Ordinal);
            await node.SkvAsync(0, "entity", "erase", "order 1", "--journal", "exact", "--yes");
            await node.SkvAsync(1, "entity", "show", "order 1", "--journal", "exact");
            await node.SkvAsync(0, ["entity", "restore", "order 1", "--journal", "exact", "--yes", .. source]);
            Assert.Equal(export, await node.TextAsync($"entities/export?{entity}"));
        }

        await node.SkvAsync(
            0, "entity", "export", "order 1", "--journal", "exact", "--out", node.Folder.Sub("order.jsonl"));
        await node.SkvAsync(0, "entity", "import", node.Folder.Sub("order.jsonl"), "--journal", "laptop", "--yes");
        await using var laptop = node.Application("laptop");
        var copy = new JournalDriver(laptop.System, "order 1");
        await copy.Write(copy.Event(1_201));
        var (events, highest) = await copy.Replay();
        Assert.Equal((4, 400_000, 1_198, 1_201),
            (events[0].SequenceNr, ((byte[])events[2].Payload).Length, events.Count, highest));
    }

    [Fact]
    public async Task An_import_continues_its_own_history_and_never_mixes_two()
    {
        Assert.Contains("is created", await ImportAsync(409, "", 3, "1 2 3"), StringComparison.Ordinal);
        Assert.Equal("false", $"{(await node.GetAsync("persistence-ids?journal=mix"))["journalExists"]}");
        await ImportAsync(200, "confirm=true", 2, "1 2");
        Assert.StartsWith(
            "Added 1 event ", await ImportAsync(200, "confirm=true", 3, "1 2 3"), StringComparison.Ordinal);
        Assert.StartsWith("Nothing was changed", await ImportAsync(200, "", 3, "1 2 3"), StringComparison.Ordinal);

        foreach (var (highest, records) in new[] { (4, "1 2x 3 4"), (2, "1 2"), (4, "2 3 4"), (4, "s3 4"), (3, "1 2") })
        {
            Assert.Contains("not the beginning", await ImportAsync(409, "confirm=true", highest, records),
                StringComparison.Ordinal);
        }

        await ImportAsync(400, "mode=replace&confirm=true", 4, "1 3 2");
        await node.PostAsync(400, "entities/import?mode=replace&confirm=true", Export(2, "1 2")[..^14]);
        var asJson = Export(2, "1 2x").Replace("\"serializerId\":4", "\"serializerId\":1", StringComparison.Ordinal);
        Assert.Contains("event 2 is not valid. Its payload is not valid JSON",
            await node.PostAsync(400, "entities/import?mode=replace&confirm=true", asJson), StringComparison.Ordinal);
        Assert.Equal(Export(3, "1 2 3"), await node.TextAsync("entities/export?journal=mix&id=a"));
        Assert.Contains("erased first", await ImportAsync(409, "mode=replace", 3, "s3"), StringComparison.Ordinal);
        await ImportAsync(200, "mode=replace&confirm=true", 3, "s3");
        Assert.Equal(Export(3, "s3"), await node.TextAsync("entities/export?journal=mix&id=a"));
        Assert.Contains(
            "Event 2 is missing", await ImportAsync(409, "mode=replace", 3, "1 3"), StringComparison.Ordinal);
        await node.SkvAsync(1, "entity", "erase", "mistyped", "--journal", "mix", "--yes");

        Task<string> ImportAsync(int status, string query, int highest, string records) =>
            node.PostAsync(status, $"entities/import?{query}", Export(highest, records));

        static string Export(int highest, string records) =>
            $$$"""{"entity":{"format":1,"journal":"mix","persistenceId":"a","highestSequenceNr":{{{highest}}},"partitions":16,"isSeparate":false}}"""
            + string.Concat(records.Split(' ').Select(record =>
                $"\n{{\"{(record[0] == 's' ? "snapshot" : "event")}\":{{\"sequenceNr\":{record.Trim('s', 'x')},"
                + $"\"timestamp\":\"2027-01-01T00:00:00+00:00\",\"serializerId\":4,\"manifest\":\"\",\"payload\":\"{record}\"}}}}"
                    .Replace("\"payload", record[0] == 's'
                        ? "\"payload"
                        : "\"writer\":\"w\",\"payload", StringComparison.Ordinal)))
            + "\n{\"end\":true}\n";
    }

    [Theory, MemberData(nameof(Diary.Changes), MemberType = typeof(Diary))]
    public async Task An_import_fences_the_actor_although_it_ends_at_the_same_number(Change change)
    {
        await using var application = node.Application($"fenced-{(int)change}", isDeaf: true);
        var old = await new Diary(application.System, "a").WriteAsync("a*b");
        var export = await node.TextAsync($"entities/export?journal=fenced-{(int)change}&id=a");

        await node.PostAsync(200, "entities/import?mode=replace&confirm=true", export);

        Assert.Contains("was erased, imported or restored", await old.TryAsync(change), StringComparison.Ordinal);
        Assert.Equal(export, await node.TextAsync($"entities/export?journal=fenced-{(int)change}&id=a"));
        Assert.Equal("a*bc", await (await new Diary(application.System, "a").WriteAsync("c")).ReadAsync());
    }

    [Fact]
    public async Task An_erasure_is_refused_if_the_entity_has_changed_since_its_plan()
    {
        await using var application = node.Application("planned");
        var actor = await new Diary(application.System, "a").WriteAsync("a");
        const string erase = "entities/erase?journal=planned&id=a";
        var planned = await node.PlannedRevisionAsync(erase);
        await actor.WriteAsync("b");

        Assert.Contains("has changed", await node.PostAsync(409, $"{erase}&confirm=true&revision={planned}"),
            StringComparison.Ordinal);

        Assert.Equal("ab", await actor.ReadAsync());
        await node.PostAsync(200, $"{erase}&confirm=true&revision={await node.PlannedRevisionAsync(erase)}");
        Assert.Equal("", await actor.ReadAsync());
    }

    [Fact]
    public async Task The_newest_events_come_in_pages_without_gaps_and_protobuf_is_readable()
    {
        await using var application = node.Application("newest");
        foreach (var id in new[] { "a", "b" })
        {
            var entity = new JournalDriver(application.System, id);
            await entity.WriteTogether(
                [.. Enumerable.Range(1, 9).Select(n => entity.Event(n, new Tagged(n, [n % 2 == 0 ? "even" : "odd"])))]);
            await entity.Write(
                entity.Event(10, new Tagged(new byte[] { 0x08, 42, 0x12, 2, 0x1B, (byte)'c' }, ["even"])));
        }

        await DoubleSpec.UntilAsync(
            async () => $"{(await node.GetAsync("data?name=newest"))["items"]![0]!["events"]}" == "20");
        foreach (var (tag, step) in new[] { ("", 1), ("even", 2) })
        {
            var (offsets, before) = (new List<int>(), "");
            do
            {
                var page = await node.GetAsync($"newest-events?journal=newest&tag={tag}&limit=3{before}");
                offsets.AddRange(page["events"]!.AsArray().Select(one => (int)one!["offset"]!));
                before = page["next"] is { } next ? $"&before={next}" : null;
            }
            while (before is not null);

            Assert.Equal(Enumerable.Range(0, 20 / step).Select(back => 20 - (step * back)), offsets);
        }

        Assert.Contains("    1: 42\n    2: bytes 1b63", await node.SkvAsync(0, "newest-events", "--journal", "newest"),
            StringComparison.Ordinal);
        Assert.Matches("journal +newest .* 2 persistence IDs, 20 events", await node.SkvAsync(0, "data"));
        Assert.Contains("the journal 'newest'", await node.SkvAsync(0, "export"), StringComparison.Ordinal);
        Assert.Contains(
            """{"kind":"journal","name":"newest"}""", await node.SkvAsync(0, "export", "--json"), StringComparison.Ordinal);
    }

    private static Task<SaveSnapshotSuccess> SnapshotAsync(ActorSystem system, string id, long number, string state) =>
        Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor(null)
            .Ask<SaveSnapshotSuccess>(
                new SaveSnapshot(new(id, number, DateTime.UtcNow), state), TimeSpan.FromMinutes(1));
}

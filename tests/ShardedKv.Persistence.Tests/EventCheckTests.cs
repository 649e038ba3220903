using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>The journal rejects what Akka's serializers would not bring back.</summary>
public sealed class EventCheckTests : DoubleSpec
{
    private static readonly string OwnSerializer = $$"""
        akka.actor.serializers.own = "{{typeof(MeasureSerializer).AssemblyQualifiedName}}"
        akka.actor.serialization-bindings { "{{typeof(Measure).AssemblyQualifiedName}}" = own }
        """;

    [Fact]
    public async Task An_event_is_rejected_for_the_runtime_type_of_a_member_although_its_class_has_passed_before()
    {
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(1, new Ordered(new List<string> { "pen" })));

        var refusal = await RefusalAsync(journal, 2, new Tagged(new Ordered(["book"]), ["orders"]));

        Assert.Contains("Path 'Products", refusal, StringComparison.Ordinal);
        Assert.Contains("WithEventTypes", refusal, StringComparison.Ordinal);
        await journal.Write(journal.Event(3, new Ordered(new List<string> { "lamp" })));
        Assert.Equal([1, 3], (await journal.Replay()).Events.Select(stored => stored.SequenceNr));
    }

    [Fact]
    public async Task An_event_that_would_come_back_changed_is_rejected_with_the_member()
    {
        var journal = new JournalDriver(System, "a");

        Assert.Contains("Switched.IsOn differs", await RefusalAsync(journal, 1, new Switched { IsOn = false }));
        Assert.Contains("Stamped.Id differs", await RefusalAsync(journal, 2, new Stamped()));
        Assert.Contains("Wrap it in a record", await RefusalAsync(journal, 3, DayOfWeek.Friday));
    }

    [Fact]
    public async Task A_snapshot_that_would_not_come_back_fails_and_leaves_the_earlier_one()
    {
        var metadata = new SnapshotMetadata("a", 5, DateTime.UtcNow);
        await Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(metadata, "good"), Patience);

        await Snapshots.Ask<SaveSnapshotFailure>(new SaveSnapshot(metadata, new Ordered(["book"])), Patience);

        var load = new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue);
        Assert.Equal("good", (await Snapshots.Ask<LoadSnapshotResult>(load, Patience)).Snapshot.Snapshot);
    }

    [Fact]
    public async Task A_message_inside_one_of_Akkas_own_snapshots_is_checked_too()
    {
        var deliveries = new AtLeastOnceDeliverySnapshot(2, [new(1, new Probe(System).Ref.Path, new Secret().Of(7))]);

        var failure = await Snapshots.Ask<SaveSnapshotFailure>(
            new SaveSnapshot(new("a", 1, DateTime.UtcNow), deliveries), Patience);

        Assert.Contains("UnconfirmedDeliveries[].Message._number differs", failure.Cause.Message);
    }

    [Fact]
    public async Task Harmless_differences_and_types_that_opt_out_are_stored()
    {
        var system = Start(types: new KvEventTypes().AddUnchecked<Stamped>());
        var (journal, cached) = (new JournalDriver(system, "a"), new Cached("a"));
        _ = cached.Upper();
        object[] events =
        [
            cached, new WithList { Items = null }, new Unset(default), new Exempt(), new Stamped(), system.DeadLetters,
            5, 5L,
        ];

        await journal.Write([.. events.Select((one, place) => journal.Event(place + 1, one))]);

        Assert.Equal(events.Length, (await journal.Replay()).Events.Count);
    }

    [Fact]
    public async Task A_serializer_of_the_application_may_round_a_member_but_not_lose_it()
    {
        var journal = new JournalDriver(Start(OwnSerializer), "a");

        await journal.Write(journal.Event(1, new Measure(1.26, Unit: null)), journal.Event(2, new Measure(0.01, " ")));

        Assert.Contains("Measure.Unit differs", await RefusalAsync(journal, 3, new Measure(1, "kg")));
    }

    private static async Task<string> RefusalAsync(JournalDriver journal, long number, object payload) => Assert
        .IsType<WriteMessageRejected>((await journal.Send(new AtomicWrite(journal.Event(number, payload))))[1])
        .Cause.Message;

    public sealed record Ordered(IReadOnlyList<string> Products);

    public sealed record Unset(ImmutableArray<int> Items);

    public sealed record Measure(double Amount, string? Unit);

    /// <summary>The default serializer leaves out false, and then finds true.</summary>
    public sealed class Switched
    {
        public bool IsOn { get; set; } = true;
    }

    public class Stamped
    {
        public Guid Id { get; } = Guid.NewGuid();
    }

    [KvUnchecked]
    public sealed class Exempt
    {
        public Guid Id { get; } = Guid.NewGuid();
    }

    public sealed class Secret
    {
        private int _number;

        public Secret Of(int number)
        {
            _number += number;
            return this;
        }
    }

    public sealed class WithList
    {
        public List<int>? Items { get; set; } = [];
    }

    public sealed record Cached(string Text)
    {
        private string? _upper;

        public string Upper() => _upper ??= Text.ToUpperInvariant();
    }

    public sealed class MeasureSerializer(ExtendedActorSystem actors) : SerializerWithStringManifest(actors)
    {
        public override int Identifier => 7003;

        public override string Manifest(object o) => "measure";

        public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes($"{((Measure)obj).Amount:F1}");

        public override object FromBinary(byte[] bytes, string manifest) => new Measure(double.Parse(bytes), null);
    }
}

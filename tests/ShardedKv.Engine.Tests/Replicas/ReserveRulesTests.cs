using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>What the leader of a group takes when all three disks are full.</summary>
public sealed class ReserveRulesTests
{
    private static readonly Key Name = Key.FromText("k");
    private static readonly Guid Id = new("00000000-0000-0000-0000-000000000007");
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly LockHolder Holder = new(Id);
    private static readonly Delete Delete = new(Name);
    private static readonly Put Put = new(Name, "v"u8.ToArray());

    [Fact]
    public void What_frees_space_or_keeps_a_lock_is_taken_until_the_reserve_is_spent() => Assert.All<KvRequest>(
        [
            Delete,
            new CompareAndDelete(Name, new IfRevision(new Revision(1))),
            new Batch([Delete, Delete]),
            new Transaction([new Compare(Name, new IfAbsent())], [Delete], []),
            new TransactionStep(Name, StepKind.Prepare, Id) { Then = [Delete] },
            new TransactionStep(Name, StepKind.Resolve, Id) { Decision = Decision.Then },
            new TransactionStep(Name, StepKind.QueryOutcome, Id),
            new RenewLock(Name, Holder, Minute),
            new ReleaseLock(Name, Holder),
            new AcquireLock(ObjectKeys.CleaningLock, Holder, Minute) { Waits = false },
            new Put(ObjectKeys.Record(Id), new ObjectRecord(Name, IsGivenUp: true).Encode()),
        ],
        request => Assert.Equal([true, true, false], TakenAtEachLevel(Encode(request))));

    [Fact]
    public void What_may_leave_something_behind_stops_while_a_quarter_of_the_reserve_is_left() => Assert.All(
        [
            Encode(new Expire(Name, Minute)),
            Encode(new Batch([new Get(Name), Delete])),
            Encode(new Transaction([], [Delete], [new Get(Name)])),
            new KeepChanges(new RoutingRange(0, 10)).Encode(),
        ],
        command => Assert.Equal([true, false, false], TakenAtEachLevel(command)));

    [Fact]
    public void What_stores_something_is_never_taken() => Assert.All<KvRequest>(
        [
            Put,
            new Append(Name, Put.Value),
            new Increment(Name),
            new Expire(Name, null),
            new Batch([Delete, Put]),
            new Transaction([], [Delete], [Put]),
            new TransactionStep(Name, StepKind.Prepare, Id) { Then = [Put] },
            new AcquireLock(Name, Holder, Minute) { Waits = false },
            new Put(ObjectKeys.Part(Id, 0), Put.Value),
            new Put(ObjectKeys.Alive(Id), default) { ExpiresAfter = Minute },
        ],
        request => Assert.Equal([false, false, false], TakenAtEachLevel(Encode(request))));

    [Fact]
    public void One_spent_disk_of_three_does_not_stop_deletes() =>
        Assert.True(IsTaken(Encode(Delete), ReserveLevel.Spent, ReserveLevel.Low, ReserveLevel.Ample));

    private static byte[] Encode(KvRequest request) =>
        CommandCodec.Encode(new Command(new SessionStamp(new SessionId(Id), new LogTime(1), 1, 0), request));

    private static IEnumerable<bool> TakenAtEachLevel(byte[] command) =>
        Enum.GetValues<ReserveLevel>().Select(level => IsTaken(command, level, level, level));

    private static bool IsTaken(byte[] command, params ReserveLevel[] levels)
    {
        var under = new ReplicaUnderTest();
        under.Effects();
        under.Replica.SetDiskReports(levels.Index().ToImmutableDictionary(
            disk => new NodeName($"n{disk.Index + 1}"),
            disk => new DiskReport(HasSpace: false, TimeSpan.Zero) { Reserve = disk.Item }));

        under.Replica.Write("client", command);

        var effects = under.Effects();
        var isTaken = effects.OfType<ApplyEntry<string>>().Any();
        Assert.Equal(!isTaken, effects.OfType<AnswerRequests<string>>().Any(answer => answer.Reply is ReadOnly));
        return isTaken;
    }
}

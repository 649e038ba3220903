using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Core.Replicas;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>A leader lets writes that have long found their keys locked follow the step that frees them.</summary>
public sealed class LockedWritesTests
{
    private static readonly Key Hot = Key.FromText("hot");
    private static readonly Key Other = Key.FromText("other");
    private static readonly long Starved = (long)LockedWrites<string>.StarvesAfter.TotalMilliseconds;

    private readonly ReplicaUnderTest _under = new();

    [Fact]
    public void One_that_was_turned_away_a_moment_ago_is_not_kept_back()
    {
        _under.Replica.FoundLocked("young");
        _under.Pass(Starved - 1);

        Write("young", Prepare(Hot));

        Assert.Equal(["young"], Logged());
    }

    [Fact]
    public void Those_that_starve_get_the_key_by_how_long_they_have_waited_and_before_a_newcomer()
    {
        Starve("put", "first", "second");
        Write("second", Prepare(Hot));
        Write("first", Prepare(Hot));
        Write("put", new Put(Hot, new byte[1]));
        Assert.Empty(Logged());

        Write("frees another", Resolve(Other));
        Write("frees it", Resolve(Hot));
        Write("newcomer", Prepare(Hot));
        Write("frees it again", Resolve(Hot));

        Assert.Equal(["frees another", "frees it", "put", "first", "newcomer", "frees it again", "second"], Logged());
    }

    [Fact]
    public void One_whose_key_nobody_frees_goes_on_after_a_tenth_of_a_second()
    {
        Starve("late");
        Write("late", Prepare(Hot));

        _under.Tick(later: 80);
        Assert.Empty(Logged());
        _under.Tick(later: 20);

        Assert.Equal(["late"], Logged());
    }

    [Fact]
    public void One_that_has_not_asked_for_a_second_is_forgotten()
    {
        Starve("gone");
        _under.Tick(later: 1_000);

        Write("gone", Prepare(Hot));

        Assert.Equal(["gone"], Logged());
    }

    [Fact]
    public void Those_that_are_kept_back_are_answered_when_the_replica_ends()
    {
        Starve("kept");
        Write("kept", Prepare(Hot));

        _under.Replica.Failed(LifeEnd.StoreRefused, "the store's write failed");

        Assert.Equal("kept", Assert.Single(_under.Single<AnswerRequests<string>>().Origins));
    }

    private static TransactionStep Prepare(Key key) => new(key, StepKind.Prepare, Guid.NewGuid()) { Then = [new Increment(key, 1)], Keys = [Other] };

    private static TransactionStep Resolve(Key key) => new(key, StepKind.Resolve, Guid.NewGuid()) { Decision = Decision.Then, Keys = [key] };

    private void Starve(params string[] oldestFirst)
    {
        foreach (var origin in oldestFirst)
        {
            _under.Replica.FoundLocked(origin);
            _under.Pass(1);
        }

        _under.Pass(Starved);
    }

    private void Write(string origin, KvWrite write) =>
        _under.Replica.Write(origin, CommandCodec.Encode(new Command(new SessionStamp(new SessionId(Guid.NewGuid()), new LogTime(1), 1, 0), write)));

    private List<string?> Logged() => [.. _under.Effects().OfType<ApplyEntry<string>>().SelectMany(entry => entry.Origins)];
}

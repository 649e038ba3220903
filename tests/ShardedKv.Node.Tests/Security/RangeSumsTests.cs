using ShardedKv.Core.Requests;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node.Tests.Security;

/// <summary>A deletion that fails behind the key ring never says that nothing was done.</summary>
public sealed class RangeSumsTests
{
    private static readonly Rejected Lost = new(RejectReason.LockLost, "the lock is lost; nothing was done");

    [Fact]
    public void A_rejection_after_deleted_keys_tells_their_number()
    {
        var partly = new RangePartlyDeleted(3, new(RejectReason.LockLost, "the lock is lost; the other keys remain"));

        Assert.Equal(partly, RangeSums.Add(new RangeDeleted(3), Lost));
        Assert.Equal(partly with { Count = 5 }, RangeSums.Add(new RangeDeleted(2), partly));
        Assert.Equal(Lost, RangeSums.Add(new RangeDeleted(0), Lost));
    }

    [Fact]
    public void An_outage_after_deleted_keys_leaves_the_outcome_unknown()
    {
        var outage = new Unavailable("no leader");

        Assert.IsType<OutcomeUnknown>(RangeSums.Add(new RangeDeleted(1), outage));
        Assert.Equal(outage, RangeSums.Add(new RangeDeleted(0), outage));
    }
}

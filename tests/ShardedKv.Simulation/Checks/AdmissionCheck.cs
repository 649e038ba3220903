using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Clients;

namespace ShardedKv.Simulation.Checks;

/// <summary>A region answers each request exactly once, and holds nothing whenever it has answered them all. Its
/// own overload never refuses a cut, or a lock's renewal or release.</summary>
/// <param name="held">Says what the region still holds; null if it holds nothing.</param>
internal sealed class AdmissionCheck(int region, Func<string?> held)
{
    /// <summary>Longer than any request's deadline.</summary>
    private static readonly TimeSpan AnswerMax = TimeSpan.FromMinutes(2);

    private readonly HashSet<ClientCall> _open = new(ReferenceEqualityComparer.Instance);

    /// <summary>Waits until no region owes an answer, at which point each has been checked for leaks.</summary>
    public static void Ended(World world)
    {
        var end = world.Time.Now + AnswerMax;
        world.Time.RunUntil(end, () => world.Regions.All(one => one.Check._open.Count == 0));
        if (world.Regions.Select(one => one.Check).FirstOrDefault(one => one._open.Count > 0) is { } check)
        {
            throw check.Violation($"never answers {check._open.First().Call.Request}");
        }
    }

    public void Arrived(ClientCall call) => _open.Add(call);

    public void Answered(ClientCall call)
    {
        if (!_open.Remove(call))
        {
            throw Violation($"answers {call.Call.Request} twice");
        }

        if (_open.Count == 0 && held() is { } leak)
        {
            throw Violation($"has answered every request, and still holds {leak}");
        }
    }

    /// <summary>Call when the region has ended a request without sending it.</summary>
    public void NotSent(KvRequest request, KvReply reply)
    {
        if (request is RenewLock or ReleaseLock or TakeCut && reply is Busy)
        {
            throw Violation($"is too busy for {request}");
        }
    }

    private PropertyViolation Violation(string sentence) => new(Property.Admission, $"region {region} {sentence}");
}

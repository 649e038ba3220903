using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Simulation.Clients;

namespace ShardedKv.Simulation.Checks;

/// <summary>Puts of one key in one request are done in their order, and under an id the same request makes the same writes, whichever region sends it. All else that such a request promises
/// is what each of its keys would be promised by itself.</summary>
internal static class ManyKeysCheck
{
    /// <param name="whole">The request.</param>
    /// <param name="put">As it was sent before, if it was.</param>
    public static void Sent(Call whole, Call put, SessionStamp stamp)
    {
        if (whole.Request is KvWrite { Id: { } id } && put.Stamp is { } before && (before.Session, before.Name) != (stamp.Session, stamp.Name))
        {
            throw new PropertyViolation(Property.ManyKeys, $"{put.Request}, one of many under {id}, is sent as {stamp.Session} {stamp.Name}, and was sent as {before.Session} {before.Name}");
        }
    }

    /// <summary>Under its id the request was sent again.</summary>
    /// <param name="before">What is known of each put; null: nothing.</param>
    public static void Repeated(IEnumerable<Call> puts, IEnumerable<KvReply?> before, IEnumerable<KvReply> now)
    {
        foreach (var (put, known, reply) in puts.Zip(before, now))
        {
            if (known is Done first && reply is Done second && first.Revision != second.Revision)
            {
                throw new PropertyViolation(Property.ManyKeys, $"{put.Request}, one of many under an id, is done at {first.Revision}, and sent again at {second.Revision}");
            }
        }
    }

    /// <param name="puts">In the order of the request.</param>
    public static void Returned(IEnumerable<Call> puts, IEnumerable<KvReply> replies)
    {
        foreach (var key in puts.Zip(replies).Where(put => put.Second is Done).GroupBy(put => put.First.Key))
        {
            long[] revisions = [.. key.Select(put => ((Done)put.Second).Revision.Value)];
            if (!revisions.SequenceEqual(revisions.Order().Distinct()))
            {
                throw new PropertyViolation(Property.ManyKeys, $"puts of {key.Key} in one request are done at {string.Join(", ", revisions.Select(revision => $"v{revision}"))}");
            }
        }
    }
}

using System.Globalization;
using ShardedKv.Core.Requests;

namespace ShardedKv.MixedWorkload.Histories;

/// <summary>One request and its reply, as a client saw them. A resend is another exchange.</summary>
public sealed record Exchange(int Client, KvRequest Request, TimeSpan Sent, KvReply Reply, TimeSpan Answered)
{
    public TimeSpan Deadline { get; init; }

    /// <summary>As <see cref="Clients.IWorkloadClient.ShowsExpiry"/>.</summary>
    public bool ShowsExpiry { get; init; }

    /// <summary>Whether the reply says what the request did or found, in all its parts.</summary>
    public bool IsDefinite => Outcomes.IsDefinite(Reply);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Sent.TotalSeconds:F4}..{Answered.TotalSeconds:F4} c{Client} {Wording.Of(Request)} -> {Wording.Of(Reply)}");
}

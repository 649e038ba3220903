using ShardedKv.Core.Requests;

namespace ShardedKv.MixedWorkload.Clients;

/// <summary>Sends the workload's requests through one of the store's APIs.</summary>
public interface IWorkloadClient
{
    /// <summary>False if this API does not report <see cref="Found.ExpiresIn"/> for a plain get.</summary>
    bool ShowsExpiry => true;

    /// <summary>Sends the request once, and may be called while an earlier call is under way.</summary>
    /// <remarks>
    /// A put or compare-and-set of <see cref="WorkloadOptions.LargeBytes"/> must be uploaded as a large value. A get
    /// of one may return its head or its content. A revision that the API does not report is 0.
    /// </remarks>
    /// <returns><see cref="OutcomeUnknown"/> if the connection broke. An exception fails the round.</returns>
    Task<KvReply> SendAsync(KvRequest request, TimeSpan deadline);
}

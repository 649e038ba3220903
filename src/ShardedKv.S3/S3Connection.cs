using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using ShardedKv.Backups;
using ShardedKv.Backups.Targets;

namespace ShardedKv.S3;

/// <summary>Makes blocking calls to S3, each with a time limit. The SDK finds and renews the
/// credentials, and retries.</summary>
internal sealed class S3Connection(S3Address location) : IDisposable
{
    /// <summary>For one call with its retries. The largest one sends a part of an upload.</summary>
    private static readonly TimeSpan CallTimeMax = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private AmazonS3Client? _client;

    /// <exception cref="BackupTargetException">The call has failed.</exception>
    public T Call<T>(Func<IAmazonS3, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(CallTimeMax);
        try
        {
            // The SDK ignores the token while it fetches credentials, and does some of that on the calling thread.
            var token = limit.Token;
            return Task.Run(() => call(Client(), token), token).WaitAsync(token).GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            cancellation.ThrowIfCancellationRequested();
            var reason = failure is OperationCanceledException
                ? $"there was no answer within {CallTimeMax.TotalSeconds} s"
                : S3Failures.ReasonOf(failure);
            throw new BackupTargetException($"{location} cannot be used: {reason}", failure);
        }
    }

    public void Dispose() => _client?.Dispose();

    /// <summary>It is created at its first use, because the search for credentials can be slow or fail.</summary>
    private AmazonS3Client Client()
    {
        lock (_gate)
        {
            return _client ??= location.TakesMd5 ? new ContentMd5.Client(Config()) : new AmazonS3Client(Config());
        }
    }

    private AmazonS3Config Config()
    {
        // Many compatible servers reject the SDK's optional checksums, so ContentMd5 takes their place.
        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (location.Endpoint is { } endpoint)
        {
            config.ServiceURL = endpoint.ToString();
            config.ForcePathStyle = true;
            config.AuthenticationRegion =
                location.Region ?? Environment.GetEnvironmentVariable("AWS_REGION") ?? "us-east-1";
        }
        else if (location.Region is { } region)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return config;
    }
}

using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using ShardedKv.Backups;

namespace ShardedKv.S3;

/// <summary>Deletes files in batches, or one by one if the server has no batches. A file that the server refuses to
/// delete does not keep the others from being deleted.</summary>
/// <remarks>It names no versions. A versioned bucket therefore only hides a file, which Object Lock allows.</remarks>
internal sealed class S3Deletion(S3Connection connection, string bucket, CancellationToken cancellation)
{
    /// <summary>The limit of S3.</summary>
    private const int BatchKeysMax = 1000;

    /// <summary>After so many requests with a refusal it gives up, because the rest is probably refused too.</summary>
    private const int RefusedRequestsMax = 20;

    private bool _hasBatches = true;
    private int _refusedRequests;
    private int _refusedFiles;
    private DeleteError? _firstRefusal;

    /// <exception cref="BackupTargetException">A call has failed, or some files were not deleted.</exception>
    public void Run(IEnumerable<string> keys)
    {
        foreach (var batch in keys.Chunk(BatchKeysMax))
        {
            if (_hasBatches
                && connection.Call((s3, token) => DeleteAsync(s3, batch, token), cancellation) is { } errors)
            {
                Note(errors);
                continue;
            }

            _hasBatches = false;
            foreach (var key in batch)
            {
                Note(connection.Call((s3, token) => DeleteAsync(s3, key, token), cancellation));
            }
        }

        if (_firstRefusal is not null)
        {
            throw Refusal(_firstRefusal);
        }
    }

    private void Note(List<DeleteError> errors)
    {
        // Unlike Amazon, some servers report a file that is already gone.
        if (errors.FindAll(error => error.Code != "NoSuchKey") is not [var first, ..] refusals)
        {
            return;
        }

        _firstRefusal ??= first;
        _refusedFiles += refusals.Count;
        if (++_refusedRequests == RefusedRequestsMax)
        {
            throw Refusal(_firstRefusal);
        }
    }

    private BackupTargetException Refusal(DeleteError first) => new(
        $"the server refused to delete s3://{bucket}/{first.Key}"
        + (_refusedFiles > 1 ? $" and {_refusedFiles - 1} more" : "")
        + $": {first.Message?.TrimEnd('.')} ({first.Code})");

    /// <returns>Null if the server does not understand the request.</returns>
    private async Task<List<DeleteError>?> DeleteAsync(IAmazonS3 s3, string[] keys, CancellationToken limit)
    {
        var request = new DeleteObjectsRequest
        {
            BucketName = bucket,
            Objects = [.. keys.Select(key => new KeyVersion { Key = key })],
            Quiet = true,
        };
        try
        {
            await s3.DeleteObjectsAsync(request, limit).ConfigureAwait(false);
            return [];
        }
        catch (DeleteObjectsException partial)
        {
            return partial.Response.DeleteErrors;
        }
        catch (AmazonS3Exception unknown) when (unknown.StatusCode
            is HttpStatusCode.BadRequest or HttpStatusCode.MethodNotAllowed or HttpStatusCode.NotImplemented)
        {
            return null;
        }
    }

    private async Task<List<DeleteError>> DeleteAsync(IAmazonS3 s3, string key, CancellationToken limit)
    {
        try
        {
            await s3.DeleteObjectAsync(bucket, key, limit).ConfigureAwait(false);
            return [];
        }
        catch (AmazonS3Exception refusal) when (
            refusal is { ErrorCode: "NoSuchKey" } or { StatusCode: HttpStatusCode.Forbidden })
        {
            return [new DeleteError { Key = key, Code = refusal.ErrorCode, Message = refusal.Message }];
        }
    }
}

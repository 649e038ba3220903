using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using ShardedKv.Backups;
using ShardedKv.Backups.Targets;

namespace ShardedKv.S3;

/// <summary>Keeps restore points in a bucket. <see cref="BackupTargets"/> finds this class by its name.</summary>
/// <remarks>A file that seems to be missing is replaced, and a target that seems empty starts an empty cluster. So an
/// answer that does not clearly say so is a failure.</remarks>
internal sealed class S3Target(S3Address location) : IBackupTarget
{
    /// <summary>The SDK retries a request, but not a response that breaks off.</summary>
    private const int ReadAttemptsMax = 3;

    private readonly S3Connection _s3 = new(location);

    public string Address => location.ToString();

    public IEnumerable<TargetFile> List(string folder, CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = location.Bucket, Prefix = KeyOf(folder) };
        var tokens = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            var page = _s3.Call((s3, token) => PageAsync(s3, request, token), cancellation);

            // Other tools leave keys that end with a slash to mark folders.
            foreach (var file in (page.S3Objects ?? []).Where(file => !file.Key.EndsWith('/')))
            {
                yield return new TargetFile(file.Key[location.Prefix.Length..], file.Size!.Value);
            }

            if (page.IsTruncated != true)
            {
                yield break;
            }

            request.ContinuationToken = page.NextContinuationToken is { Length: > 0 } next && tokens.Add(next)
                ? next
                : throw new BackupTargetException(
                    $"{location} cannot be used: the server cannot continue a listing; it must support ListObjectsV2");
        }
    }

    public bool Read(string name, long offset, Memory<byte> buffer, CancellationToken cancellation) =>
        _s3.Call((s3, token) => ReadAsync(s3, name, offset, buffer, token), cancellation);

    public IBackupUpload Create(string name, CancellationToken cancellation) =>
        new S3Upload(_s3, location, KeyOf(name), cancellation);

    public void Delete(IEnumerable<string> names, CancellationToken cancellation) =>
        new S3Deletion(_s3, location.Bucket, cancellation).Run(names.Select(KeyOf));

    public void Dispose() => _s3.Dispose();

    private static async Task<ListObjectsV2Response> PageAsync(
        IAmazonS3 s3, ListObjectsV2Request request, CancellationToken cancellation)
    {
        // The SDK takes any XML, such as the page of a web console, for an empty listing.
        var page = await s3.ListObjectsV2Async(request, cancellation).ConfigureAwait(false);
        var isListing = page.S3Objects is { Count: > 0 } files
            ? files.All(file => file.Size >= 0 && file.Key.StartsWith(request.Prefix, StringComparison.Ordinal))
            : page.IsTruncated is not null || page.Name is not null;
        return isListing
            ? page
            : throw new InvalidDataException("the server's answer is not a listing of the folder; check the endpoint");
    }

    private string KeyOf(string name) => location.Prefix + name;

    private async Task<bool> ReadAsync(
        IAmazonS3 s3, string name, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        var request = new GetObjectRequest
        {
            BucketName = location.Bucket,
            Key = KeyOf(name),
            ByteRange = new ByteRange(offset, offset + buffer.Length - 1),
        };
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                using var response = await s3.GetObjectAsync(request, cancellation).ConfigureAwait(false);
                if (offset > 0 && response.ContentRange is null && response.ContentLength != buffer.Length)
                {
                    throw new InvalidDataException("the server, or a proxy before it, ignores the header Range");
                }

                var count = await response.ResponseStream
                    .ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation)
                    .ConfigureAwait(false);
                return count == buffer.Length;
            }
            catch (AmazonS3Exception tooShort) when (tooShort.StatusCode is HttpStatusCode.RequestedRangeNotSatisfiable)
            {
                return false;
            }
            catch (AmazonS3Exception missing) when (missing.ErrorCode is "NoSuchKey")
            {
                // Some servers say the same if the whole bucket is missing. A listing fails then.
                var probe = new ListObjectsV2Request { BucketName = location.Bucket, Prefix = KeyOf(""), MaxKeys = 1 };
                await PageAsync(s3, probe, cancellation).ConfigureAwait(false);
                return false;
            }
            catch (IOException) when (attempt < ReadAttemptsMax)
            {
                continue;
            }
        }
    }
}

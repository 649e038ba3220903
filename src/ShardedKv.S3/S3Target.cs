using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using ShardedKv.Backups;

namespace ShardedKv.S3;

/// <summary>Keeps restore points in a bucket. <see cref="BackupTargets"/> finds this class by its name.</summary>
internal sealed class S3Target(S3Address location) : IBackupTarget
{
    /// <summary>The SDK retries a request, but not a response that breaks off.</summary>
    private const int ReadAttemptsMax = 3;

    private readonly S3Connection _s3 = new(location);

    public string Address => location.ToString();

    public IEnumerable<TargetFile> List(string folder, CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = location.Bucket, Prefix = KeyOf(folder) };
        do
        {
            var page = _s3.Call((s3, token) => s3.ListObjectsV2Async(request, token), cancellation);
            foreach (var file in page.S3Objects ?? [])
            {
                yield return new TargetFile(file.Key[location.Prefix.Length..], file.Size ?? 0);
            }

            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);
    }

    public bool Read(string name, long offset, Memory<byte> buffer, CancellationToken cancellation) =>
        _s3.Call((s3, token) => ReadAsync(s3, name, offset, buffer, token), cancellation);

    public IBackupUpload Create(string name, CancellationToken cancellation) =>
        new S3Upload(_s3, location.Bucket, KeyOf(name), cancellation);

    public void Delete(IEnumerable<string> names, CancellationToken cancellation)
    {
        foreach (var name in names)
        {
            _s3.Call((s3, token) => s3.DeleteObjectAsync(location.Bucket, KeyOf(name), token), cancellation);
        }
    }

    public void Dispose() => _s3.Dispose();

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
                if (response.ContentLength != buffer.Length)
                {
                    return false;
                }

                await response.ResponseStream.ReadExactlyAsync(buffer, cancellation).ConfigureAwait(false);
                return true;
            }
            catch (AmazonS3Exception missing) when (
                missing.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.RequestedRangeNotSatisfiable)
            {
                return false;
            }
            catch (IOException) when (attempt < ReadAttemptsMax)
            {
                continue;
            }
        }
    }
}

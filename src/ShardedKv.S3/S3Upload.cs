using Amazon.S3.Model;
using ShardedKv.Backups;
using ShardedKv.Backups.Targets;

namespace ShardedKv.S3;

/// <summary>Sends a small file in one request, and a large one in parts. It holds one part in memory.</summary>
internal sealed class S3Upload(S3Connection connection, S3Address location, string key, CancellationToken cancellation)
    : IBackupUpload
{
    /// <summary>S3 takes 10,000 parts, so a file can have 78 GiB.</summary>
    private const int PartBytes = 8 << 20;

    private static readonly TimeSpan AbortTimeMax = TimeSpan.FromSeconds(5);

    private readonly string _bucket = location.Bucket;
    private readonly MemoryStream _part = new();
    private readonly List<PartETag> _sent = [];
    private string? _upload;

    public void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_part.Length == PartBytes)
            {
                SendPart();
            }

            var count = Math.Min(bytes.Length, PartBytes - (int)_part.Length);
            if (_part.Length + count > _part.Capacity)
            {
                _part.Capacity = Math.Min(PartBytes, 2 * (_part.Capacity + count));
            }

            _part.Write(bytes[..count]);
            bytes = bytes[count..];
        }
    }

    public void Commit()
    {
        if (_upload is null)
        {
            var whole = new PutObjectRequest
            {
                BucketName = _bucket,
                Key = key,
                InputStream = Content(),
                MD5Digest = Md5(),
                UseChunkEncoding = false,
            };
            connection.Call((s3, token) => s3.PutObjectAsync(whole, token), cancellation);
            return;
        }

        SendPart();
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = _bucket,
            Key = key,
            UploadId = _upload,
            PartETags = _sent,
        };
        connection.Call((s3, token) => s3.CompleteMultipartUploadAsync(request, token), cancellation);
        _upload = null;
    }

    public void Dispose()
    {
        _part.Dispose();
        if (_upload is not { } unfinished)
        {
            return;
        }

        try
        {
            using var limit = new CancellationTokenSource(AbortTimeMax);
            connection.Call((s3, token) => s3.AbortMultipartUploadAsync(_bucket, key, unfinished, token), limit.Token);
        }
        catch (Exception failure) when (failure is BackupTargetException or OperationCanceledException)
        {
            // The parts stay until a lifecycle rule of the bucket removes them, as after a crash.
        }
    }

    private MemoryStream Content() => new(_part.GetBuffer(), 0, (int)_part.Length, writable: false);

    private string? Md5() => location.TakesMd5 ? ContentMd5.Of(_part.GetBuffer().AsSpan(0, (int)_part.Length)) : null;

    private void SendPart()
    {
        _upload ??= connection.Call((s3, token) => s3.InitiateMultipartUploadAsync(_bucket, key, token), cancellation)
            .UploadId;
        var request = new UploadPartRequest
        {
            BucketName = _bucket,
            Key = key,
            UploadId = _upload,
            PartNumber = _sent.Count + 1,
            InputStream = Content(),
            MD5Digest = Md5(),
            UseChunkEncoding = false,
        };
        var response = connection.Call((s3, token) => s3.UploadPartAsync(request, token), cancellation);
        _sent.Add(new PartETag(_sent.Count + 1, response.ETag));
        _part.SetLength(0);
    }
}

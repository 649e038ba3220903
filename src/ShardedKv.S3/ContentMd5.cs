using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Amazon.S3.Model;

namespace ShardedKv.S3;

/// <summary>The one checksum that all servers know. Uploads need it under Object Lock, and batch deletes always.
/// </summary>
internal static class ContentMd5
{
    [SuppressMessage("Security", "CA5351", Justification = "The protocol prescribes MD5, and it guards no secret.")]
    public static string Of(ReadOnlySpan<byte> content) => Convert.ToBase64String(MD5.HashData(content));

    /// <summary>Sends it with batch deletes. The SDK has no option for that, and would send a CRC-32, which many
    /// compatible servers refuse.</summary>
    public sealed class Client(AmazonS3Config config) : AmazonS3Client(config)
    {
        protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
        {
            base.CustomizeRuntimePipeline(pipeline);
            pipeline.AddHandlerAfter<Marshaller>(new BatchDeleteHandler());
        }
    }

    private sealed class BatchDeleteHandler : PipelineHandler
    {
        public override Task<T> InvokeAsync<T>(IExecutionContext executionContext)
        {
            if (executionContext.RequestContext is { OriginalRequest: DeleteObjectsRequest, Request: var request })
            {
                request.Headers["Content-MD5"] = Of(request.Content ?? BytesOf(request.ContentStream));
                request.ChecksumData = null;
            }

            return base.InvokeAsync<T>(executionContext);
        }

        private static byte[] BytesOf(Stream content)
        {
            var bytes = new byte[content.Length];
            content.Position = 0;
            content.ReadExactly(bytes);
            content.Position = 0;
            return bytes;
        }
    }
}

using Akka.Event;
using DotNetty.Transport.Channels;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Puts the connections that Akka's own transport accepts through a <see cref="HandshakeGate"/>.</summary>
internal sealed class AcceptLimit(HandshakeGate gate) : ChannelHandlerAdapter
{
    /// <param name="listener">Left as it is if it has the limit already.</param>
    public static void AddTo(IChannel listener, ILoggingAdapter log)
    {
        if (listener.Pipeline.Get<AcceptLimit>() is null)
        {
            listener.Pipeline.AddFirst(new AcceptLimit(new HandshakeGate("remoting", new SparseLog(log))));
        }
    }

    public override void ChannelRead(IChannelHandlerContext context, object message)
    {
        if (message is IChannel connection)
        {
            var handshake = gate.Enter(connection.RemoteAddress, () => _ = connection.CloseAsync());
            connection.Pipeline.AddLast(new FirstAnswer(handshake));
        }

        context.FireChannelRead(message);
    }

    /// <summary>The handshake has finished when Akka.Remote answers. TLS records do not pass this handler.</summary>
    private sealed class FirstAnswer(IDisposable handshake) : ChannelHandlerAdapter
    {
        public override Task WriteAsync(IChannelHandlerContext context, object message)
        {
            var written = context.WriteAsync(message);
            context.Channel.Pipeline.Remove(this);
            return written;
        }

        /// <summary>Also called when the connection has ended.</summary>
        public override void HandlerRemoved(IChannelHandlerContext context) => handshake.Dispose();
    }
}

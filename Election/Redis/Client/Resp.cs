using System.Text;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Encodes RESP commands for the connections that the store opens without StackExchange.Redis.</summary>
internal static class Resp
{
    public static byte[] Command(params string[] words) => Encoding.UTF8.GetBytes(
        $"*{words.Length}\r\n" + string.Concat(words.Select(w => $"${Encoding.UTF8.GetByteCount(w)}\r\n{w}\r\n")));

    /// <summary>The first command of a connection: AUTH if the options have credentials, otherwise PING.</summary>
    public static byte[] Handshake(ConfigurationOptions options) => options switch
    {
        { User: { Length: > 0 } user } => Command("AUTH", user, options.Password ?? ""),
        { Password: { Length: > 0 } password } => Command("AUTH", password),
        _ => Command("PING"),
    };
}

using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Stores.Records;

/// <summary>Stores text as Base64 of its Brotli-compressed UTF-8.</summary>
internal sealed class CompressedText : JsonConverter<string>
{
    private const int Quality = 4;
    private const int WindowBits = 16;
    private const int FirstBufferSize = 8192;

    public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType != JsonTokenType.String || !reader.TryGetBytesFromBase64(out var compressed))
            throw new JsonException();
        // The limit keeps a damaged record from expanding without bound.
        for (var size = FirstBufferSize; size <= RecordFormat.MaxLength; size *= 4)
        {
            var text = new byte[size];
            if (BrotliDecoder.TryDecompress(compressed, text, out var length))
                return Encoding.UTF8.GetString(text, 0, length);
        }

        throw new JsonException();
    }

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
    {
        var text = Encoding.UTF8.GetBytes(value);
        var compressed = new byte[BrotliEncoder.GetMaxCompressedLength(text.Length)];
        BrotliEncoder.TryCompress(text, compressed, out var length, Quality, WindowBits);
        writer.WriteBase64StringValue(compressed.AsSpan(0, length));
    }
}
